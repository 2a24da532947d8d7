// Whether a healthy node could be rescued today, as `etcd-rescue check` says it.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/repair/report/answer.h"

namespace rescue::check {

// Worst first: with one of the first three, a rescue would lose something for good.
enum class Topic {
  kData,
  kLog,
  kSecret,
  kCluster,
  kVersion,
  kManifest,
  kCerts,
  kQuota,
  kRoom,
  kBackup
};
std::string_view Name(Topic topic);

struct Concern {
  Topic topic = Topic::kData;
  std::string text;
  Prose mend;  // commands, one in each line, or what to do
  // The code of the diagnosed cause that this concern shows. Empty for a check that looks ahead.
  std::string_view cause = {};
};

// Returns whether a cause is shown as a note, because it must not raise an alert every day. Some
// learners are meant to stay, and etcd before 3.5.20 leaves a stale record with every promotion.
bool IsOnlyNoted(const causes::Cause& cause);
// Returns a diagnosed cause as a concern.
Concern ToConcern(const causes::Cause& cause);

struct Readiness {
  std::string member;
  causes::Diagnosis diagnosis;
  std::optional<Error> error;   // why the data could not be read
  bool is_secret_only = false;  // the machine has no etcd, so there is no diagnosis
  bool has_lost_data = false;   // as a backup shows
  std::vector<Concern> concerns;
  std::vector<std::string> notes;    // They do not change the exit code.
  std::vector<std::string> fine;     // a few words each
  std::vector<std::string> checked;  // how far the database and its values were verified

  // For whoever draws curves of them; 0: not known.
  std::uint64_t revision = 0;
  std::uint64_t backup_revision = 0;
  std::int64_t backup_made = 0;         // seconds since 1970, like what follows
  std::int64_t certificates_until = 0;  // the first of them
  double quota_used = 0;                // 1: all of it
};

std::vector<report::AnswerLine> Answer(const Readiness& readiness);
nlohmann::json ToJson(const Readiness& readiness);
// The text format of Prometheus, for node_exporter's textfile collector.
std::string ToMetrics(const Readiness& readiness, std::int64_t now);

// The same for a check that failed or was killed.
std::string FailureMetrics(std::int64_t now);

}  // namespace rescue::check
