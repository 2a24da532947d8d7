#include "rescue/live/rejoin/write_table.h"

namespace rescue::rejoin {

static_assert(sizeof(WriteSummary) == 32);

std::uint32_t& WriteTable::SlotOf(std::uint64_t key_hash) {
  const std::size_t mask = slots_.size() - 1;
  std::size_t at = key_hash & mask;
  while (slots_[at] != 0 && writes_[slots_[at] - 1].key_hash != key_hash) at = (at + 1) & mask;
  return slots_[at];
}

WriteSummary* WriteTable::Find(std::string_view key) {
  const std::uint32_t slot = SlotOf(std::hash<std::string_view>()(key));
  return slot == 0 ? nullptr : &writes_[slot - 1];
}

bool WriteTable::Add(const LocalWrite& write) {
  constexpr std::uint64_t kLargest = (std::uint64_t{1} << 48) - 1;
  const bool is_deletion = write.state.created == 0;
  const WriteSummary summary = {.key_hash = std::hash<std::string_view>()(write.key),
                                .value = write.state.value,
                                .revision = std::min(write.revision, kLargest) & kLargest,
                                .fate = is_deletion ? WriteFate::kPresent : WriteFate::kMissing,
                                .is_deletion = is_deletion,
                                .is_exact = write.is_exact,
                                .has_lease = write.state.lease != 0,
                                .created = static_cast<std::uint32_t>(write.state.created),
                                .version = static_cast<std::uint32_t>(write.state.version)};
  std::uint32_t& slot = SlotOf(summary.key_hash);
  if (slot != 0) {
    WriteSummary& known = writes_[slot - 1];
    if (known.revision < summary.revision) known = summary;
    return false;
  }
  writes_.push_back(summary);
  slot = static_cast<std::uint32_t>(writes_.size());
  if (4 * writes_.size() > 3 * slots_.size()) {
    const std::size_t size = 2 * slots_.size();
    slots_ = std::vector<std::uint32_t>();
    slots_.resize(size);
    std::uint32_t position = 0;
    for (const WriteSummary& each : writes_) SlotOf(each.key_hash) = ++position;
  }
  return true;
}

}  // namespace rescue::rejoin
