// A copy of the data whose history the cluster has given up, by a restore, a rescue, a rejoin or a
// new bootstrap. The same revision can name different writes in the two, so only contents are compared.
#pragma once

#include "rescue/live/undelete/key_states.h"
#include "rescue/live/undelete/old_values.h"

namespace rescue::undelete {

// The argument of --at for the value that the copy has.
inline constexpr std::string_view kVersionOfCopy = "copy";

// A key of the copy that the cluster lacks, or has with another value.
struct KeyDifference {
  std::uint64_t revision = 0;  // in the copy, like the value
  Bytes value;
  bool exists = false;  // in the cluster
  Bytes current;        // its value there
};
using KeyDifferences = std::map<std::string, KeyDifference, std::less<>>;

struct DeletedKey;

struct DivergedCopy {
  std::string label;  // as the operator named it
  KeyStates copy;
  KeyStates cluster;
  std::vector<std::string> gaps = {};  // why the differences may be incomplete, one line each

  // Returns whether the copy has this key, and the cluster has no or another value.
  bool Differs(std::string_view key) const;
  Result<KeyDifferences> ReadDifferences(const WantsKey& wants) const;
  // Returns whether the cluster is known to have deleted a key that it lacks. `in_wal` is the key's
  // history in the cluster's WAL, or null.
  bool WasDeleted(std::string_view key, const DeletedKey* in_wal) const;
};

}  // namespace rescue::undelete
