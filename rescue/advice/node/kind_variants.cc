// Copies of a row of kinds.cc with the paths, units and commands that one node really has.
#include <list>
#include <mutex>

#include "rescue/advice/node/kinds.h"
#include "rescue/common/base/step_list.h"

namespace rescue::node {
namespace {

struct Variant {
  std::list<std::string> texts;  // owns the texts that differ from the row's
  NodeKind kind;

  void Set(std::string_view KindProcedures::* column, std::string text) {
    kind.procedures.*column = texts.emplace_back(std::move(text));
  }
  void ReplaceInPath(std::string_view KindLayout::* column, const StandIn& word) {
    std::string path(kind.*column);
    const std::size_t at = path.find(word.word);
    if (at == std::string::npos) return;
    kind.*column = texts.emplace_back(path.replace(at, word.word.size(), word.value));
  }
  // The value may come from an untrusted disk, so it is quoted.
  void ReplaceInCommand(std::string_view KindProcedures::* column, const StandIn& word) {
    Set(column, FillIn(kind.procedures.*column, {&word, 1}));
  }
};

// Returns the row after `change`, which is made once for each `usual` and `by`.
const NodeKind& Keep(const NodeKind& kind, std::string_view usual, std::string_view by,
                     const std::function<void(Variant&)>& change) {
  static std::mutex mutex;
  static std::map<std::tuple<const NodeKind*, std::string, std::string>, Variant> all;
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (by.empty() || by == usual) return kind;
  const std::scoped_lock lock(mutex);
  const auto [found, is_new] = all.try_emplace({&kind, std::string(usual), std::string(by)});
  if (is_new) {
    found->second.kind = kind;
    change(found->second);
  }
  return found->second.kind;
}

}  // namespace

const NodeKind& WithPath(const NodeKind& kind, std::string_view usual, std::string_view path) {
  const StandIn words[] = {{usual, path}};
  return Keep(kind, usual, path, [&](Variant& variant) {
    for (const auto column : {&KindLayout::data_directory, &KindLayout::manifest, &KindLayout::sqlite}) {
      variant.ReplaceInPath(column, words[0]);
    }
    for (const auto column : {&KindProcedures::stop, &KindProcedures::is_stopped,
                              &KindProcedures::start, &KindProcedures::hold_back}) {
      variant.ReplaceInCommand(column, words[0]);
    }
    NodeKind& row = variant.kind;
    for (Steps* const steps :
         {&row.procedures.first_start, &row.procedures.others, &row.procedures.manager.replace}) {
      *steps = FillIn(*steps, words);
    }
    for (std::string* const part : {&row.procedures.etcdctl.exec, &row.procedures.etcdctl.program,
                                    &row.procedures.etcdctl.tls}) {
      *part = FillIn(*part, words);
    }
    for (auto& [flag, file] : row.tls) {
      if (file.starts_with(usual)) file.replace(0, usual.size(), path);
    }
  });
}

const NodeKind& WithUnit(const NodeKind& kind, std::string_view unit) {
  const StandIn words[] = {{kind.unit, unit}};
  return Keep(kind, kind.unit, unit, [&](Variant& variant) {
    variant.ReplaceInPath(&KindLayout::unit, words[0]);
    for (const auto column :
         {&KindProcedures::stop, &KindProcedures::is_stopped, &KindProcedures::start}) {
      variant.ReplaceInCommand(column, words[0]);
    }
    for (Steps* const steps :
         {&variant.kind.procedures.first_start, &variant.kind.procedures.renew}) {
      for (Step& step : *steps) step.command.shell = FillIn(step.command.shell, words);
    }
  });
}

const NodeKind& WithEtcdctl(const NodeKind& kind, const Etcdctl& etcdctl) {
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (etcdctl == kind.procedures.etcdctl) return kind;
  const std::string key = fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}", etcdctl.exec, etcdctl.program,
                                      etcdctl.endpoint, etcdctl.tls, etcdctl.user,
                                      etcdctl.uses_member_url, etcdctl.has_endpoint_variable);
  return Keep(kind, "etcdctl", key,
              [&](Variant& variant) { variant.kind.procedures.etcdctl = etcdctl; });
}

const NodeKind& WithStatefulSet(const NodeKind& kind, std::string_view name,
                                std::string_view name_space) {
  const std::pair<std::string_view, std::string> phrases[] = {
      {"statefulset etcd", fmt::format("statefulset {}", name)},
      {"statefulset/etcd", fmt::format("statefulset/{}", name)},
      {"etcd-N", fmt::format("{}-N", name)},
      {"kubectl ", name_space.empty() ? "kubectl " : fmt::format("kubectl -n {} ", name_space)}};
  const auto adapt = [&](std::string text) {
    for (const auto& [usual, own] : phrases) {
      const std::size_t at = text.find(usual);
      if (at != std::string::npos) text.replace(at, usual.size(), own);
    }
    return text;
  };
  return Keep(kind, "set", fmt::format("{}/{}", name_space, name), [&](Variant& variant) {
    for (const auto column : {&KindProcedures::stop, &KindProcedures::is_stopped,
                              &KindProcedures::start, &KindProcedures::hold_back}) {
      variant.Set(column, adapt(std::string(kind.procedures.*column)));
    }
    for (Step& step : variant.kind.procedures.others)
      step.command.shell = adapt(step.command.shell);
  });
}

const NodeKind& OnWorker(const NodeKind& kind, std::string_view pod_uid) {
  return Keep(kind, "worker", pod_uid, [&](Variant& variant) {
    const std::string containers =
        "crictl ps -q --label " + ShellWord(fmt::format("io.kubernetes.pod.uid={}", pod_uid));
    variant.kind.supervisor = Supervisor::kWorker;
    variant.Set(&KindProcedures::stop,
                fmt::format("systemctl stop kubelet; crictl stop $({})", containers));
    variant.Set(&KindProcedures::is_stopped, containers + " prints nothing");
    variant.kind.procedures.etcdctl.exec = "crictl exec";
    variant.kind.procedures.etcdctl.program =
        fmt::format("$({} --name '^etcd$') etcdctl", containers);
    variant.kind.procedures.start_note = {};
    variant.kind.procedures.start = "systemctl restart kubelet";
  });
}

const NodeKind& WithStopAndStart(const NodeKind& kind, const std::string& stop,
                                 const std::string& start_note, const std::string& start) {
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (stop == kind.procedures.stop && start_note == kind.procedures.start_note &&
      start == kind.procedures.start)
    return kind;
  const std::string key = fmt::format("{}\n{}\n{}", stop, start_note, start);
  return Keep(kind, "stop and start", key, [&](Variant& variant) {
    variant.Set(&KindProcedures::stop, stop);
    variant.Set(&KindProcedures::start_note, start_note);
    variant.Set(&KindProcedures::start, start);
  });
}

}  // namespace rescue::node
