#include "rescue/unlock/disk/refusals.h"

#include <fnmatch.h>

#include "rescue/common/base/text_encoding.h"

namespace rescue::disk {

Error ErrorFor(Reason reason, std::string message) {
  const Refusal& row = reason.row();
  Prose hint = FromMarkup(row.next);
  if (!row.acceptable.empty())
    hint += Offer("[. To open the disk anyway, add <--accept> header:{}]", row.code);
  return {ErrorKind::kVolumeRefused, row.code, std::move(message), hint};
}

std::unexpected<Error> RefuseDisk(Reason reason, std::string message) {
  return Fail(ErrorFor(reason, std::move(message)));
}

const Refusal* RefusalOfFormat(std::string_view word) {
  for (const Refusal& row : kRefusals) {
    for (const std::string& format : WordsOf(row.formats)) {
      if (::fnmatch(format.c_str(), std::string(word).c_str(), 0) == 0) return &row;
    }
  }
  return nullptr;
}

std::vector<std::string_view> AcceptableCodes() {
  std::vector<std::string_view> codes;
  for (const Refusal& row : kRefusals) {
    if (!row.acceptable.empty()) codes.push_back(row.code);
  }
  return codes;
}

Status CheckAcceptable(std::string_view code) {
  if (compat::Contains(AcceptableCodes(), code)) return {};
  std::string list;
  for (const Refusal& row : kRefusals) {
    if (row.acceptable.empty()) continue;
    list += fmt::format("{}header:{} ({})", list.empty() ? "" : ", ", row.code, row.acceptable);
  }
  return Fail(ErrorKind::kUsage, "unknown-accept",
              fmt::format("unknown code in --accept header:{}", Printable(code, 40)),
              "use one of: " + list);
}

}  // namespace rescue::disk
