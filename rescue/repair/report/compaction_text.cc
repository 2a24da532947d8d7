#include "rescue/repair/report/compaction_text.h"

#include "rescue/advice/node/quota.h"
#include "rescue/advice/procedures/container_layer.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"

namespace rescue::report {
namespace {

constexpr std::uint64_t kNearlyFullPercent = 90;

std::string DescribeQuota(const etcd::CompactionSummary& compaction) {
  if (compaction.quota == std::numeric_limits<std::int64_t>::max()) return "the quota is disabled";
  const std::string size = FormatSize(compaction.quota);
  if (compaction.is_quota_known) return "the quota is " + size;
  return fmt::format("the configured quota is unknown (etcd's default is {})", size);
}

Steps HowToDelete(const Outcome& outcome, const etcd::PrefixUsage& largest) {
  const std::string prefix = Escaped(largest.prefix);
  const Step heading =
      Heading(fmt::format("or, if you do not need the {} ({}) under the largest prefix, delete {} "
                          "once etcd is running, and compact again",
                          Plural(largest.keys, "# key", "# keys"), FormatSize(largest.live_bytes),
                          Plural(largest.keys, "it", "them")));
  if (!CanBeArgument(largest.prefix)) return {heading, {.sentence = "the prefix is " + prefix}};
  const node::Node& host = outcome.host;
  const etcd::Findings* const found = outcome.result();
  const bool has_users = found != nullptr && found->backend && found->backend->users.are_in_force;
  // Where the node's own client has no such commands, it has no `del` either.
  if (!host.kind->procedures.compacts) {
    return {heading, {.sentence = "delete the objects below " + prefix + " with kubectl"}};
  }
  const std::string client = procedures::EtcdctlOn(
      host, procedures::AsItListens(outcome.plan->cluster.survivor, outcome.manifest()));
  const bool lacks_user = has_users && host.login.empty();
  return {
      heading,
      {.command = fmt::format("{} {}del --prefix {}{}", client, lacks_user ? "--user root " : "",
                              prefix.starts_with('-') ? "-- " : "", ShellWord(largest.prefix)),
       .place = StepPlace::Here()}};
}

}  // namespace

std::string DescribeCompaction(const etcd::CompactionSummary& compaction) {
  if (compaction.size_after == 0) {
    return fmt::format(
        "{} before compaction; the compacted size is unknown until the backup is unpacked; {}",
        FormatSize(compaction.size_before), DescribeQuota(compaction));
  }
  return fmt::format("{} before, {} after compaction; {}", FormatSize(compaction.size_before),
                     FormatSize(compaction.size_after), DescribeQuota(compaction));
}

Steps QuotaStep(const Outcome& outcome) {
  if (!outcome.plan || !outcome.plan->database.compaction) return {};
  const etcd::CompactionSummary& compaction = *outcome.plan->database.compaction;
  const std::uint64_t size = compaction.size_after + compaction.wal_bytes;
  if (compaction.quota == 0 || size < compaction.quota / 100 * kNearlyFullPercent) return {};
  const std::string quota =
      fmt::format("{} ({})", compaction.is_quota_known ? "the quota" : "etcd's default quota",
                  FormatSize(compaction.quota));
  const std::string problem =
      compaction.exceeds_quota()
          ? fmt::format(
                "the live data alone ({}) exceeds {}, so etcd will raise the NOSPACE alarm again",
                FormatSize(size), quota)
          : fmt::format(
                "the live data alone ({}) nearly fills {}, so etcd will soon raise the NOSPACE "
                "alarm again",
                FormatSize(size), quota);
  Steps steps = {
      Heading(fmt::format("{}. Increase the quota before etcd starts{}", problem,
                          compaction.is_quota_known ? "" : ", unless it is already higher"))};
  Append(steps, procedures::ReconfigureStep(
                    outcome.host, node::HowToSetQuota(outcome.layout(), node::SuggestQuota(size))));
  if (compaction.largest) Append(steps, HowToDelete(outcome, *compaction.largest));
  return steps;
}

Steps RemoveOldDatabaseStep(const Outcome& outcome) {
  if (!outcome.plan || !outcome.plan->compacts_database()) return {};
  const etcd::CompactionSummary& compaction = *outcome.plan->database.compaction;
  return {
      {.sentence = fmt::format(
           "once etcd is serving requests, free {} by removing the old database: {} in the data "
           "directory",
           FormatSize(compaction.size_before), compaction.old_files)}};
}

}  // namespace rescue::report
