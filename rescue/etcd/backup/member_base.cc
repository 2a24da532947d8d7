#include "rescue/etcd/backup/member_base.h"

#include "rescue/etcd/plan/strategies.h"

namespace rescue::backup {
namespace {

constexpr std::string_view kMemberName = "member";

// Shows a directory as the member/ of a data directory that holds nothing else.
class MemberView final : public FileView {
 public:
  MemberView(const FileView& files, std::string member)
      : files_(files), member_(std::move(member)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    return files_.Open(RealPath(path));
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    return files_.Stat(RealPath(path));
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    if (!path.empty()) return files_.List(RealPath(path));
    return std::vector<DirectoryEntry>{{std::string(kMemberName), FileType::kDirectory}};
  }

  std::string RealPath(std::string_view path) const {
    const std::size_t slash = path.find('/');
    return slash == std::string_view::npos ? member_ : JoinPath(member_, path.substr(slash + 1));
  }

 private:
  const FileView& files_;
  std::string member_;
};

std::unexpected<Error> RefuseAsBase(std::string_view label, std::string_view reason) {
  return Fail(ErrorKind::kUsage, "data-directory",
              fmt::format("cannot use the data directory {} as a base: {}", label, reason),
              Offer("compare the two members with `etcd-rescue compare`, and recover the better "
                    "one[ without <--from>]"));
}

}  // namespace

bool NeedsBase(const etcd::Findings* old) {
  return old != nullptr && old->log && etcd::BackendIsLost(*old);
}

Result<MemberBase> OpenMemberBase(const FileView& files, const std::string& path, std::string label,
                                  const etcd::Findings* old) {
  if (!NeedsBase(old)) {
    return RefuseAsBase(label, "this member has an intact database, or no WAL to replay");
  }
  const std::string below = JoinPath(path, kMemberName);
  ASSIGN_OR_RETURN(const bool is_below, Exists(files, below));
  const MemberView member(files, is_below ? below : path);
  ASSIGN_OR_RETURN(
      etcd::Findings findings,
      etcd::Inspect(member, {.check_backend = false, .progress = {}, .recover = false}));
  if (findings.backend_error) {
    return Fail(std::move(findings.backend_error->Within("restore from " + label)));
  }
  if (findings.LastIndex() > old->LastIndex()) {
    return RefuseAsBase(label, fmt::format("its WAL ends at entry {}, but this member's WAL "
                                           "already ends at entry {}",
                                           findings.LastIndex(), old->LastIndex()));
  }
  std::string database = member.RealPath(findings.backend_path);
  return MemberBase{std::move(label), std::move(database), std::move(findings)};
}

void ExplainMemberBase(const MemberBase& base, RestorePlan& restore) {
  if (restore.carries_log || base.findings.tail.may_write == 0) return;
  restore.plan.AddLastingWarning(
      fmt::format("only the database of {} is restored, without up to {} in its WAL; to keep "
                  "everything, recover that member instead",
                  base.label, Plural(base.findings.tail.may_write, "# write", "# writes")));
}

}  // namespace rescue::backup
