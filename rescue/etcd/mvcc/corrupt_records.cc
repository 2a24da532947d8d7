#include "rescue/etcd/mvcc/corrupt_records.h"

#include <bit>
#include <unordered_map>

namespace rescue::etcd {
namespace {

// Shorter values may well differ by one bit because they hold a counter.
constexpr std::size_t kShortestDistinctValue = 64;
constexpr std::size_t kComparedPrefix = 16;

bool DiffersByDamage(ByteView stored, ByteView written) {
  constexpr int kFewestZeroedBits = 16;
  if (stored.size() != written.size()) return false;
  int bits = 0;
  bool is_zeroed = true;
  for (std::size_t i = 0; i < stored.size(); ++i) {
    bits += std::popcount(std::to_integer<unsigned>(stored[i] ^ written[i]));
    is_zeroed = is_zeroed && (stored[i] == written[i] || stored[i] == std::byte{0});
  }
  return bits == 1 || (is_zeroed && bits >= kFewestZeroedBits);
}

class CorruptRecordFinder {
 public:
  CorruptRecordFinder(const raftlog::Log& log, std::span<const WalRequest> window,
                      const StoredValueReader& read_value)
      : log_(log), window_(window), read_value_(read_value) {
    for (std::size_t position = 0; position < window.size(); ++position) {
      ForEachWrite(window[position].request, [&](const Operation& write) {
        if (write.kind == Operation::Kind::kPut) puts_[write.key].push_back({position, &write});
      });
    }
  }

  Result<std::vector<CorruptRecord>> Run(std::span<const RevisionRecords> revisions) {
    const auto oldest =
        std::ranges::find_if(revisions | std::views::reverse, &RevisionRecords::is_anchor);
    if (oldest != revisions.rend()) oldest_anchor_ = oldest->main;
    auto older = revisions.begin();
    for (auto it = revisions.begin(); it != revisions.end(); ++it) {
      if (it->writer) newer_ = &*it;
      while (older != revisions.end() && (older <= it || !older->is_anchor)) ++older;
      older_ = older != revisions.end() ? &*older : nullptr;
      for (const HeldRecord& record : it->records) {
        // Only the last record of a key matters.
        const auto puts = puts_.find(record.key);
        if (puts != puts_.end()) {
          const auto unchecked = std::exchange(puts->second, {});
          if (record.state.created != 0) RETURN_IF_ERROR(CheckValue(*it, record, unchecked));
        } else if (record.state.created != 0 && !it->writer && it->main > oldest_anchor_) {
          RETURN_IF_ERROR(CheckName(record));
        }
      }
    }
    return std::move(found_);
  }

 private:
  struct Put {
    std::size_t position = 0;
    const Operation* write = nullptr;
  };

  // Returns false if the WAL may lack an applied entry between the requests at these positions.
  bool IsComplete(std::size_t older, std::size_t newer) const {
    const raftlog::Entry& first = window_[older].entry;
    const raftlog::Entry& last = window_[newer].entry;
    const auto find = [&](const raftlog::Entry& entry) {
      return std::ranges::lower_bound(log_.entries, entry.index, {}, &raftlog::EntryRef::index);
    };
    return first.term == last.term &&
           std::cmp_equal(find(last) - find(first), last.index - first.index);
  }

  // Returns true if the request is near enough to a neighbour's writer to have written the revision.
  bool MayHaveWritten(const Put& put, std::uint64_t main) const {
    const std::size_t at = put.position;
    if ((newer_ != nullptr && at <= *newer_->writer) ||
        (older_ != nullptr && at >= *older_->writer)) {
      return false;
    }
    const bool fits_newer = newer_ != nullptr && newer_->main - main <= at - *newer_->writer &&
                            IsComplete(at, *newer_->writer);
    const bool is_in_window = main > oldest_anchor_;
    if (put.write->value.size() < kShortestDistinctValue) return fits_newer && is_in_window;
    return fits_newer || (is_in_window && main - older_->main <= *older_->writer - at &&
                          IsComplete(*older_->writer, at));
  }

  // A revision that has a writer can differ from it only if the request has kept the value.
  Status CheckValue(const RevisionRecords& revision, const HeldRecord& record,
                    std::span<const Put> puts) {
    const auto is_similar = [&](const Put& it) {
      return !it.write->keeps_value && it.write->value.size() == LengthIn(record.state.value);
    };
    const auto is_candidate = [&](const Put& it) {
      if (!is_similar(it)) return false;
      if (!revision.writer) return MayHaveWritten(it, revision.main);
      return it.position > *revision.writer && IsComplete(it.position, *revision.writer);
    };
    const auto is_equal = [&](const Put& it) {
      return is_similar(it) && DigestOf(it.write->value) == record.state.value;
    };
    const auto put = std::ranges::find_if(puts, is_candidate);
    if (put == puts.end() || std::ranges::any_of(puts, is_equal)) return {};
    ASSIGN_OR_RETURN(const auto stored, read_value_(record.revision));
    if (!stored) return {};
    for (const Put& it : std::span(put, puts.end()) | std::views::filter(is_candidate)) {
      const ByteView value = it.write->value;
      const bool is_torn = revision.writer && value.size() >= kShortestDistinctValue &&
                           AsText(*stored).starts_with(AsText(value.first(kComparedPrefix)));
      if (!is_torn && !DiffersByDamage(*stored, value)) continue;
      found_.push_back({record.revision, it.write->key, value});
      break;
    }
    return {};
  }

  Status CheckName(const HeldRecord& record) {
    if (newer_ == nullptr || !IsComplete(*older_->writer, *newer_->writer)) return {};
    const Operation* renamed = nullptr;
    for (std::size_t at = *newer_->writer + 1; at < *older_->writer && renamed == nullptr; ++at) {
      ForEachWrite(window_[at].request, [&](const Operation& write) {
        if (write.kind == Operation::Kind::kPut && !write.keeps_value &&
            DiffersByDamage(AsBytes(record.key), AsBytes(write.key)) &&
            DigestOf(write.value) == record.state.value) {
          renamed = &write;
        }
      });
    }
    if (renamed == nullptr) return {};
    ASSIGN_OR_RETURN(const auto stored, read_value_(record.revision));
    if (stored) found_.push_back({record.revision, renamed->key, renamed->value});
    return {};
  }

  const raftlog::Log& log_;
  std::span<const WalRequest> window_;
  const StoredValueReader& read_value_;
  std::unordered_map<std::string_view, std::vector<Put>> puts_;  // by key, newest first
  std::uint64_t oldest_anchor_ = kLargestRevision;
  // The nearest revision with a writer from the current one on, and the next older anchor. Any other
  // older match may be by chance, at too new a request.
  const RevisionRecords* newer_ = nullptr;
  const RevisionRecords* older_ = nullptr;
  std::vector<CorruptRecord> found_;
};

}  // namespace

Result<std::vector<CorruptRecord>> FindCorruptRecords(const raftlog::Log& log,
                                                      std::span<const WalRequest> window,
                                                      std::span<const RevisionRecords> revisions,
                                                      const StoredValueReader& read_value) {
  return CorruptRecordFinder(log, window, read_value).Run(revisions);
}

}  // namespace rescue::etcd
