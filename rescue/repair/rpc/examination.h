// The method `examine`, and a `run` of one of its proposals (PROTOCOL.md, "A guided rescue").
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/repair/guide/situation.h"
#include "rescue/repair/unattended/job_run.h"

namespace rescue::rpc {

using DiskScan = std::function<Result<std::vector<disk::FoundDisk>>()>;

// It holds no key and no open disk.
class Examination {
 public:
  // `request` has the secret. Errors: kNoStateDisk, or the reason why every disk stays locked.
  static Result<Examination> Make(const DiskScan& scan, session::Request request, bool is_in_image,
                                  session::Observer& observer);
  explicit Examination(guide::Situation situation);

  const nlohmann::json& answer() const { return answer_; }

  // Selects the proposal with this fingerprint. Returns false if there is none.
  bool Select(const std::string& fingerprint);
  // Applies it, with the job's secret and consent. Error: kRefused "plan-stale" if the attached
  // disks have changed.
  unattended::JobEnd Apply(const DiskScan& scan, const unattended::Job& job,
                           unattended::JobHooks hooks, session::Observer& observer) const;
  std::vector<std::string> Summarize(const session::Outcome& result) const;

 private:
  void Prefer(const guide::Preference& preference);
  nlohmann::json Describe(const guide::Preference& preference);
  nlohmann::json OfferProposal();
  guide::ShortNames Names() const;
  std::vector<std::string> Rows(guide::Description description) const;

  guide::Situation situation_;
  std::map<std::string, std::string> attachments_;  // by path
  std::shared_ptr<session::KeptFindings> findings_;
  std::map<std::string, guide::Preference> offered_;  // by fingerprint
  nlohmann::json answer_;
};

}  // namespace rescue::rpc
