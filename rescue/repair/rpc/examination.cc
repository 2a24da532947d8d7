#include "rescue/repair/rpc/examination.h"

#include "rescue/repair/guide/disk_access.h"
#include "rescue/repair/guide/proposal_text.h"
#include "rescue/repair/guide/result_text.h"
#include "rescue/repair/guide/situation_text.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/rpc/message.h"
#include "rescue/unlock/disk/attachment.h"

namespace rescue::rpc {
namespace {

using guide::Verdict;
using nlohmann::json;

std::map<std::string, std::string> ListAttachments(const std::vector<disk::FoundDisk>& disks) {
  std::map<std::string, std::string> attachments;
  for (const disk::FoundDisk& disk : disks) {
    if (!disk.in_use) attachments[disk.path] = disk::IdentifyAttachment(disk);
  }
  return attachments;
}

json ReasonJson(const Error& error) {
  json reason = ErrorData(guide::ForPeople(error));
  reason["message"] = error.message;
  return reason;
}

json SourceJson(const session::Source& source) {
  return {{"source", Name(source.kind())}, {"from", source.name()}};
}

// Returns why a client cannot go on with the chosen disk, where the wizard's default is no repair.
Status CheckRepairable(const guide::Situation& situation) {
  const guide::Examined& chosen = situation.chosen();
  if (!chosen.proposal) {
    const guide::Examined* const locked = FindLockedDisk(situation);
    if (locked != nullptr && !chosen.has_data()) return locked->status;
    return chosen.refused.empty() ? chosen.status : Fail(chosen.refused.front().reason);
  }
  if (situation.assessment.verdict == Verdict::kOtherCure) {
    return Fail(ErrorKind::kRefused, "better-copy", chosen.look.diagnosis->first().summary);
  }
  if (const std::vector<guide::Line> lines = ReadOnlyLines(situation); !lines.empty()) {
    return Fail(ErrorKind::kRefused, "disk-read-only", lines.front().text, lines.back().text);
  }
  const auto& disk = chosen.proposal->outcome.disk;
  return disk && disk->found.unwritable ? Fail(*disk->found.unwritable) : Status();
}

// Adds what the wizard shows on its other screens.
guide::Description DescribeForClient(const guide::Situation& situation) {
  guide::Description description = DescribeSituation(situation);
  const auto add = [&](std::vector<guide::Line> lines) {
    std::ranges::move(lines, std::back_inserter(description.notice));
  };
  const std::vector<etcd::Copy> unread = UnreadDisks(situation);
  for (const guide::Examined& one : situation.examined) {
    if (!one.status && compat::Contains(unread, one.place.Name(), &etcd::Copy::label))
      add(guide::ErrorLines(one.status.error()));
  }
  const std::optional<guide::Proposal>& proposal = situation.chosen().proposal;
  const Verdict verdict = situation.assessment.verdict;
  if (verdict == Verdict::kNothingToDo && proposal->outcome.former) {
    description.Say("");
    description.Say(DescribeResult(situation, proposal->outcome).body);
  } else if (proposal && (verdict == Verdict::kRepair || verdict == Verdict::kNoData)) {
    add(ReadOnlyLines(situation));
    const auto& disk = proposal->outcome.disk;
    if (disk && disk->found.unwritable) add(guide::ErrorLines(*disk->found.unwritable));
  }
  return description;
}

}  // namespace

Result<Examination> Examination::Make(const DiskScan& scan, session::Request request,
                                      bool is_in_image, session::Observer& observer) {
  guide::Situation situation;
  ASSIGN_OR_RETURN(situation.disks, scan());
  auto attachments = ListAttachments(situation.disks);
  situation.backups = guide::FindBackups(situation.disks);
  guide::AdmitEmptiedDisks(situation.disks);
  std::vector<guide::Place> places;
  for (const disk::FoundDisk& disk : situation.disks) {
    if (disk.is_candidate) places.push_back({"", disk.path, disk.luks_uuid});
  }
  if (places.empty()) {
    return Fail(ErrorKind::kNoStateDisk, "no-state-disk", "no disk with etcd data was found",
                "attach the disks of all surviving members, and try again");
  }

  disk::UnlockCache keys;  // of a secret that came with this call
  if (request.disk->unlocked == nullptr) request.disk->unlocked = &keys;
  request.kept_findings = std::make_shared<session::KeptFindings>();
  request.diagnose = request.change.recommend = false;
  situation.examined = guide::DiskAccess(request).Examine(WritableFirst(situation, places),
                                                          situation.backups, observer);
  if (request.cancelled()) return Fail(ErrorKind::kRefused, "cancelled", "the call was cancelled");
  if (is_in_image) UseImageHints(situation.examined);
  if (const Error* const error = WhyAllAreLocked(situation.examined))
    return Fail(guide::ForPeople(*error));

  Examination examination(std::move(situation));
  examination.attachments_ = std::move(attachments);
  examination.findings_ = request.kept_findings;
  return examination;
}

Examination::Examination(guide::Situation situation) : situation_(std::move(situation)) {
  answer_ = Describe({});
  json& backups = answer_["backups"] = json::array();
  for (const guide::FoundBackup& backup : situation_.backups)
    backups.push_back({{"disk", backup.disk}, {"path", backup.path}});
}

void Examination::Prefer(const guide::Preference& preference) {
  situation_.preference = preference;
  situation_.assessment = Assess(situation_.examined, preference);
}

json Examination::Describe(const guide::Preference& preference) {
  Prefer(preference);
  const Verdict verdict = situation_.assessment.verdict;
  json answer = {{"verdict", WordFor(verdict, {"repair", "start-majority", "nothing-to-do",
                                               "other-cure", "no-repair", "no-data",
                                               "several-clusters", "each-loses", "interrupted"})},
                 {"disk", situation_.chosen().place.disk},
                 {"summary", Rows(DescribeForClient(situation_))},
                 {"refused", json::array()}};
  for (const guide::RefusedWay& way : ListRefusedWays(situation_)) {
    answer["refused"].emplace_back(SourceJson(way.source))["error"] = ReasonJson(way.reason);
  }
  if (NeedsMasterSecret(situation_)) {
    answer["error"] = answer["refused"].front()["error"];
    return answer;
  }
  const guide::ShortNames names = Names();
  for (const guide::Alternative& alternative : ListAlternatives(situation_)) {
    json& choice = answer["choices"].emplace_back(Describe(alternative.preference));
    choice["label"] =
        names.In(alternative.label + (alternative.note.empty() ? "" : "; " + alternative.note));
  }
  if (verdict == Verdict::kNothingToDo && WeighStart(situation_).needs_consent) {
    answer["error"] =
        ReasonJson({ErrorKind::kRefused, "better-copy", DescribeBetterCopy(situation_),
                    "use the wizard to choose, or detach it"});
  }
  if (answer.contains("choices") || verdict == Verdict::kNothingToDo) return answer;
  if (const Status repairable = CheckRepairable(situation_); !repairable) {
    answer["error"] = ReasonJson(repairable.error());
  } else {
    answer["proposal"] = OfferProposal();
  }
  return answer;
}

json Examination::OfferProposal() {
  const guide::Proposal& proposal = *situation_.chosen().proposal;
  const guide::Confirmation confirmation = DescribeProposal(situation_, proposal);
  json offer = SourceJson(proposal.change.source);
  offer["plan"] = report::PlanJson(proposal.outcome);
  offer["lost"] = confirmation.losses;
  offer["summary"] = Rows(confirmation.description);
  offer["word"] = confirmation.words.front();
  // The plan's own fingerprint does not cover its disk, or what the other disks lose.
  const std::string fingerprint =
      ToHex(Sha256(AsBytes(JsonText(offer) + proposal.change.confirmed_preparation)));
  offered_[fingerprint] = situation_.preference;
  const std::string& uuid = DiskAt(situation_, situation_.chosen().place.disk)->inside.uuid;
  offer["job"] = {{"proposal", fingerprint}, {"consent", {{"uuid", uuid}}}};
  return offer;
}

bool Examination::Select(const std::string& fingerprint) {
  const auto found = offered_.find(fingerprint);
  if (found != offered_.end()) Prefer(found->second);
  return found != offered_.end();
}

unattended::JobEnd Examination::Apply(const DiskScan& scan, const unattended::Job& job,
                                      unattended::JobHooks hooks,
                                      session::Observer& observer) const {
  const guide::Examined& chosen = situation_.chosen();
  const auto apply = [&](session::Request common, session::Outcome& outcome) -> Status {
    ASSIGN_OR_RETURN(const auto disks, scan());
    if (ListAttachments(disks) != attachments_) {
      return Fail(ErrorKind::kRefused, "plan-stale",
                  "the attached disks have changed since they were examined", "examine them again");
    }
    common.kept_findings = findings_;
    guide::DiskAccess access(common);
    session::Request request = access.MakeRequest(chosen.place);
    request.disk->consent_uuid = common.disk->consent_uuid;
    request.reads_keys = situation_.examined.size() > 1;
    return access.Run(std::move(request), chosen.proposal->change, chosen.proposal->base, observer,
                      outcome);
  };
  Status status;
  hooks.run = [&](const session::Request& request, session::Observer&, session::Outcome& outcome) {
    return status = apply(request, outcome);
  };
  unattended::JobEnd end = unattended::RunJob(job, hooks, observer);
  if (!status) {
    // A job's hint names fields that this call does not take.
    if (hooks.is_in_image) guide::UseImageHints(status, nullptr);
    end.status = Fail(guide::ForPeople(status.error()));
  } else if (auto losses = CostBeside(situation_, end.outcome).lost; !losses.empty()) {
    end.outcome.plan->facts.on_other_disks = std::move(losses);
    end.outcome.plan->facts.loss.GiveUpBound();
  }
  return end;
}

std::vector<std::string> Examination::Summarize(const session::Outcome& result) const {
  return Rows(DescribeResult(situation_, result));
}

guide::ShortNames Examination::Names() const {
  return guide::ShortNames(NamesByCluster(situation_, situation_.chosen().proposal));
}

std::vector<std::string> Examination::Rows(guide::Description description) const {
  if (!description.notice.empty()) description.Say("");
  description.Say(description.notice);
  const guide::ShortNames names = Names();
  report::TextLines lines;
  for (const auto& [label, text, style, column] : description.body) {
    if (text.empty()) {
      report::Gap(lines);
    } else {
      lines.emplace_back(fmt::format("{:<{}}", label, column),
                         style == guide::Style::kCommand ? AsCommand(text) : Prose(names.In(text)));
    }
  }
  return report::Format(lines, {kTextColumns});
}

}  // namespace rescue::rpc
