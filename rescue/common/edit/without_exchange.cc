#include "rescue/common/edit/without_exchange.h"

#include "rescue/common/base/whole_file.h"

namespace rescue::edit {

Result<EditList> WithoutExchange(const FileView& data, const EditList& edits) {
  const std::string blocker(kStartBlocker);
  // An etcd that was killed during its test has left the file behind.
  ASSIGN_OR_RETURN(bool is_taken, Exists(data, blocker));
  EditList result;
  for (const Edit& edit : edits) {
    const auto* const exchange = std::get_if<Exchange>(&edit);
    if (exchange == nullptr) {
      result.push_back(edit);
      continue;
    }
    if (std::exchange(is_taken, false)) result.emplace_back(Remove{blocker});
    const std::string parked = exchange->first + ".before-exchange";
    result.emplace_back(MakeDirectory{blocker, KeptBeside(data, 0700)});
    result.emplace_back(Rename{exchange->first, parked});
    result.emplace_back(Rename{exchange->second, exchange->first});
    result.emplace_back(Rename{parked, exchange->second});
    result.emplace_back(Remove{blocker});
  }
  return result;
}

}  // namespace rescue::edit
