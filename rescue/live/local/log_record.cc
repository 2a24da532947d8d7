#include "rescue/live/local/log_record.h"

#include <ctime>

#include "rescue/common/base/json.h"

namespace rescue::live {
namespace {

constexpr std::size_t kMaxPrefixLength = 160;

// Takes RFC 3339, the local time that etcd 3.4 writes, or seconds since 1970. Returns 0 otherwise.
std::int64_t TimeAtStartOf(std::string_view text) {
  std::string start(text.substr(0, 48));
  constexpr std::size_t kDigits = 10;  // of a date, and of the seconds since 2001
  if (start.size() <= kDigits) return 0;
  if (start.find_first_not_of("0123456789") == kDigits)
    return std::strtoll(start.c_str(), nullptr, 10);
  const bool is_local = start[kDigits] == ' ';
  start[kDigits] = 'T';
  std::tm parts{};
  const char* zone = ::strptime(start.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (zone == nullptr) return 0;
  parts.tm_isdst = -1;
  if (is_local) return std::mktime(&parts);
  zone += std::strspn(zone, ".0123456789");
  std::tm offset{};
  (void)::strptime(zone, "%z", &offset);
  return ::timegm(&parts) - offset.tm_gmtoff;
}

// Returns the value of `msg="..."` in the text format of logrus, which K3s and k0s use.
std::string QuotedMessage(std::string_view line) {
  constexpr std::string_view kField = " msg=\"";
  std::string message;
  const std::size_t field = line.find(kField);
  if (field == std::string_view::npos) return message;
  for (std::size_t at = field + kField.size(); at < line.size() && line[at] != '"'; ++at) {
    const bool is_escape = line[at] == '\\' && at + 1 < line.size();
    if (is_escape) ++at;
    message += is_escape && line[at] == 't' ? '\t' : line[at];
  }
  return message;
}

void RemoveEnvelope(std::string_view line, LogRecord& record) {
  if (line.starts_with(R"({"log":)")) {
    const auto docker = ParseJson(line);
    if (!docker) return;
    record.text = TextAt(*docker, "/log");
    record.time = TimeAtStartOf(TextAt(*docker, "/time"));
    record.is_partial = !record.text.ends_with('\n');
    return;
  }
  record.time = TimeAtStartOf(line);
  record.text = line;
  if (line.starts_with('{')) return;
  for (const std::string_view end :
       {" stderr F ", " stdout F ", " stderr P ", " stdout P ", "]: "}) {
    const std::size_t at = line.substr(0, kMaxPrefixLength).find(end);
    if (at == std::string_view::npos) continue;
    record.text = line.substr(at + end.size());
    record.is_partial = end.ends_with(" P ");
    // Its child reports under the program's name in parentheses if it cannot execute that.
    if (line.substr(0, at).ends_with(" systemd[1") || line.substr(0, at).contains(")[")) {
      record.source = LogRecord::Source::kSystemd;
    }
    return;
  }
}

// In a shared log, etcd's lines are JSON, or are quoted by k0s. The distribution's own lines count
// where they are about etcd.
void SortBySource(LogRecord& record) {
  const std::string& text = record.text;
  const bool is_logrus = text.starts_with("time=") || text.starts_with("level=");
  if (is_logrus && text.contains(" component=etcd")) {
    record.text = QuotedMessage(text);
    return;
  }
  bool is_etcd = text.starts_with("flag provided but not defined");
  if (text.starts_with('{')) {
    is_etcd = text.contains(R"("level":)") && !text.contains(R"("logger":"etcd-client")");
  } else if (is_logrus && !text.contains(" component=")) {
    const std::string message = QuotedMessage(text);
    is_etcd = !message.starts_with("Running kube") &&
              (message.contains("etcd") || message.contains("managed database"));
  }
  if (!is_etcd) record.source = LogRecord::Source::kOtherComponent;
}

}  // namespace

LogRecord ReadLogRecord(std::string_view line, node::LogFormat format) {
  LogRecord record;
  RemoveEnvelope(line, record);
  if (format == node::LogFormat::kShared && record.source == LogRecord::Source::kEtcd) {
    SortBySource(record);
  }
  constexpr std::string_view kTimeField = R"("ts":)";
  if (const std::size_t at = record.text.find(kTimeField);
      record.time == 0 && at < kMaxPrefixLength) {
    const std::string_view value = std::string_view(record.text).substr(at + kTimeField.size());
    record.time = TimeAtStartOf(value.substr(value.starts_with('"') ? 1 : 0));
  }
  return record;
}

std::string MessageOfRecord(std::string_view text) {
  const auto record = ParseJson(text);
  std::string message = record ? TextAt(*record, "/msg") : QuotedMessage(text);
  if (message.empty()) return std::string(text);
  const std::string error = record ? TextAt(*record, "/error") : "";
  return error.empty() ? message : fmt::format("{}: {}", message, error);
}

}  // namespace rescue::live
