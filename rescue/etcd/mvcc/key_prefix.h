// Groups keys by prefix, and adds up their sizes.
//
//   Kubernetes        by resource: /registry/pods/, /registry/example.com/widgets/
//   other paths       by their first two directories, or by the first if it has very many
//   any other key     up to its first colon or digit
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::etcd {

// The bytes are those of the records: key, value and metadata.
struct PrefixUsage {
  std::string prefix;    // untrusted bytes; empty for the keys that fit no other row
  std::string resource;  // "pods", "widgets.example.com"; empty outside of Kubernetes
  std::uint64_t keys = 0;
  std::uint64_t live_bytes = 0;     // the current revision of each key
  std::uint64_t history_bytes = 0;  // older revisions, and deleted keys

  std::uint64_t bytes() const { return live_bytes + history_bytes; }
  // Returns printable text: the resource, or else the prefix.
  std::string Label() const;
  bool operator==(const PrefixUsage&) const = default;
};

class PrefixTable {
 public:
  // With `within`, only keys below that prefix count, and they are grouped by their next directory.
  explicit PrefixTable(std::string within = {}) : within_(std::move(within)) {}

  // Returns the row in which to count this key. It stays valid as long as the table.
  PrefixUsage& RowOf(std::string_view key);
  // Returns the rows that have any bytes, the largest first.
  std::vector<PrefixUsage> Rows() const;

 private:
  struct Root {
    PrefixUsage row;  // the keys that are in no child
    std::map<std::string, PrefixUsage, std::less<>> children;
    bool is_kubernetes = false;
    bool is_split = false;  // If it is not, its children are added to `row` in the end.
  };

  Root* RootOf(std::string_view key);
  PrefixUsage& RowBelow(Root& root, std::string_view key);

  std::string within_;
  std::map<std::string, Root, std::less<>> roots_;
  // Rows that count every key with their prefix, by a hash of a recent key's first bytes.
  std::vector<PrefixUsage*> recent_ = std::vector<PrefixUsage*>(256);
  std::size_t rows_created_ = 0;
  PrefixUsage others_;
  PrefixUsage ignored_;
};

}  // namespace rescue::etcd
