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
    for (const auto column :
         {&KindLayout::data_directory, &KindLayout::manifest, &KindLayout::sqlite}) {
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

const NodeKind& WithPhrase(const NodeKind& kind, std::string_view phrase,
                           const std::string& shell_text) {
  const auto adapt = [&](std::string text) {
    for (std::size_t at = 0; (at = text.find(phrase, at)) != std::string::npos;
         at += shell_text.size()) {
      text.replace(at, phrase.size(), shell_text);
    }
    return text;
  };
  return Keep(kind, phrase, shell_text, [&](Variant& variant) {
    for (const auto column : {&KindProcedures::stop, &KindProcedures::is_stopped}) {
      variant.Set(column, adapt(std::string(kind.procedures.*column)));
    }
    KindProcedures& row = variant.kind.procedures;
    for (Steps* const steps : {&row.others, &row.manager.replace}) {
      for (Step& step : *steps) {
        step.sentence = adapt(step.sentence.text());
        step.command.shell = adapt(step.command.shell);
      }
    }
  });
}

const NodeKind& WithHome(const NodeKind& kind, std::string_view home) {
  const NodeKind* moved = &WithPath(kind, kind.home.usual, home);
  const StandIn word[] = {{"HOME", home}};
  for (const auto& [program, with_home] : kind.procedures.with_home) {
    if (!home.empty()) moved = &WithPhrase(*moved, program, FillIn(with_home, word));
  }
  return *moved;
}

const NodeKind& WithMissingProgram(const NodeKind& kind, const std::string& install) {
  return Keep(kind, "install", install, [&](Variant& variant) {
    variant.Set(&KindProcedures::install, install);
    Steps& restart = variant.kind.procedures.restart;
    if (!restart.empty() && IsStaticPod(kind) && kind.procedures.etcdctl.needs_crictl) {
      restart.insert(restart.begin(), {.sentence = install, .place = StepPlace::Here()});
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
    // In these steps, the unit's name is also that of the program and of its directories.
    for (Step& step : variant.kind.procedures.others) {
      std::string& command = step.command.shell;
      if (!command.starts_with("systemctl ")) continue;
      const std::size_t end = std::min(command.find(';'), command.size());
      command.replace(0, end, FillIn(command.substr(0, end), words));
    }
  });
}

const NodeKind& BuiltInto(std::string_view unit) {
  return Keep(WithUnit(KindOf("service"), unit), "", "built in",
              [](Variant& variant) { variant.kind.log.format = LogFormat::kShared; });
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

const NodeKind& WithEtcdctl(const NodeKind& kind, const Etcdctl& etcdctl, Told told) {
  return Keep(WithEtcdctl(kind, etcdctl), "told", std::to_string(std::to_underlying(told)),
              [&](Variant& variant) { variant.kind.procedures.told = told; });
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
    for (Step& step : variant.kind.procedures.others) {
      step.command.shell = adapt(step.command.shell);
    }
  });
}

const NodeKind& OnWorker(const NodeKind& kind, std::string_view pod_uid, const Kubelet& kubelet) {
  const std::string containers =
      fmt::format("{} ps -q --label {}", kubelet.crictl,
                  ShellWord(fmt::format("io.kubernetes.pod.uid={}", pod_uid)));
  // A cgroup's name has the UID, with underscores for dashes if systemd manages it.
  std::string group = fmt::format("pod{}", pod_uid);
  std::ranges::replace(group, '-', '.');
  const std::string stop_pod =
      kubelet.has_crictl && !kubelet.runs_runtime
          ? fmt::format("{} stop $({})", kubelet.crictl, containers)
          : fmt::format("grep -ls {} /proc/[0-9]*/cgroup | cut -d/ -f3 | xargs -r kill",
                        ShellWord(group));
  return Keep(kind, "worker", kubelet.restart + containers + stop_pod, [&](Variant& variant) {
    KindProcedures& row = variant.kind.procedures;
    variant.kind.supervisor = Supervisor::kWorker;
    variant.Set(&KindProcedures::stop, kubelet.stop.empty() ? "" : kubelet.stop + "; " + stop_pod);
    row.is_stopped = "etcd has exited";
    row.etcdctl.exec = kubelet.crictl + " exec";
    row.etcdctl.needs_crictl = !kubelet.has_crictl;
    row.etcdctl.program = fmt::format("$({} --name '^etcd$') etcdctl", containers);
    row.start_note = kubelet.restart.empty() ? "restart the service that runs kubelet" : "";
    variant.Set(&KindProcedures::start, kubelet.restart);
    variant.Set(&KindProcedures::kubelet_log, kubelet.log);
  });
}

const NodeKind& WithStopAndStart(const NodeKind& kind, const std::string& stop,
                                 const std::string& start_note, const std::string& start) {
  if (stop == kind.procedures.stop && start_note == kind.procedures.start_note &&
      start == kind.procedures.start) {
    // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
    return kind;
  }
  const std::string key = fmt::format("{}\n{}\n{}", stop, start_note, start);
  return Keep(kind, "stop and start", key, [&](Variant& variant) {
    variant.Set(&KindProcedures::stop, stop);
    variant.Set(&KindProcedures::start_note, start_note);
    variant.Set(&KindProcedures::start, start);
  });
}

}  // namespace rescue::node
