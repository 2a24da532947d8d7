// What unlocking gave, kept by an interface that runs several commands on the same disk, so that the
// operator types the secret once and argon2id is paid once.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::disk {

// Another header than the one that a key was found with, even on the same disk, finds nothing. Not
// thread-safe.
class UnlockCache {
 public:
  std::optional<Unlocked> Find(const Header& header) const {
    const auto found = keys_.find({header.uuid, header.area_digest});
    return found == keys_.end() ? std::nullopt : std::optional(found->second);
  }
  void Keep(const Header& header, const Unlocked& unlocked) {
    keys_.insert_or_assign({header.uuid, header.area_digest}, unlocked);
  }
  // Remembers that the master secret of one disk does not unlock another one, by their UUIDs. A TPM
  // releases the secret only once, so a later command cannot find that out again.
  void NoteOtherCluster(const std::string& uuid, const std::string& other) {
    other_clusters_.emplace(uuid, other);
  }
  bool IsOtherCluster(const std::string& uuid, const std::string& other) const {
    return other_clusters_.contains({uuid, other});
  }
  void Clear() {
    keys_.clear();
    other_clusters_.clear();
  }

 private:
  std::map<std::pair<std::string, Sha256Digest>, Unlocked> keys_;
  std::set<std::pair<std::string, std::string>> other_clusters_;
};

}  // namespace rescue::disk
