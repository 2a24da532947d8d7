#include "rescue/programs/toolbox/print_keys.h"

#include "rescue/common/base/json.h"
#include "rescue/etcd/plan/listing_json.h"
#include "rescue/repair/report/findings_text.h"

namespace rescue::cli {
namespace {

void PrintIfLong(std::string& pending, Console& out) {
  if (pending.size() < 64 * kKiB) return;
  out.Raw(pending);
  pending.clear();
}

}  // namespace

void PrintKeys(const etcd::KeyListing& listing, Console& out) {
  std::string pending;
  report::ForEachLine(listing, [&](std::string_view line) {
    pending.append(line).push_back('\n');
    PrintIfLong(pending, out);
  });
  out.Raw(pending);
}

void PrintKeysInDocument(const etcd::KeyListing& listing, const nlohmann::json& document,
                         Console& out) {
  // No JSON string has a line break, so this can only be the list itself.
  constexpr std::string_view kListStart = "\n    \"keys\": [";
  const std::string frame = JsonText(document);
  const std::size_t split = frame.find(kListStart) + kListStart.size();
  std::string pending = frame.substr(0, split);
  for (std::size_t i = 0; i < listing.keys.size(); ++i) {
    pending += i == 0 ? "\n" : ",\n";
    pending += etcd::KeyJsonText(listing, i, "      ");
    PrintIfLong(pending, out);
  }
  out.Raw(pending + (listing.keys.empty() ? "" : "\n    ") + frame.substr(split) + "\n");
}

}  // namespace rescue::cli
