// Whether a healthy node could be rescued today, as `etcd-rescue check` says it.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/report/answer.h"

namespace rescue::diagnose {

// What is looked at, worst first: with one of the first three, something would be lost for good.
enum class Topic { kData, kLog, kSecret, kVersion, kManifest, kCerts, kQuota, kRoom, kBackup };
std::string_view Name(Topic topic);

struct Concern {
  Topic topic = Topic::kData;
  std::string text;
  std::string mend;  // the command that mends it, or what to do
};

struct Readiness {
  std::string member;
  std::vector<Concern> concerns;
  std::vector<std::string> fine;  // a few words each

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

}  // namespace rescue::diagnose
