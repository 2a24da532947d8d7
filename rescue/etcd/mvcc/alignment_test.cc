#include "rescue/etcd/mvcc/alignment.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/proto.h"

namespace rescue::etcd::alignment_test {
namespace {

constexpr std::uint32_t kIgnoreValueField = 5;

// Collects requests and the revisions that they have written, newest first.
struct Writes {
  std::vector<WalRequest> window;
  std::vector<RevisionRecords> revisions;

  void Put(const std::string& key, const std::string& value, bool keeps_value = false) {
    std::string put;
    ProtoWriter fields(put);
    fields.add_bytes(1, key);
    if (keeps_value) {
      fields.add_bool(kIgnoreValueField, true);
    } else {
      fields.add_bytes(2, value);
    }
    std::string request;
    ProtoWriter(request).add_bytes(kPutField, put);
    const std::uint64_t number = window.size() + 2;
    WalRequest& logged = *window.emplace(window.begin());
    logged.entry.index = number;
    logged.entry.data = ToBytes(AsBytes(request));
    logged.request = DecodeKeyRequest(logged.entry.data).value();
    RevisionRecords& revision = *revisions.emplace(revisions.begin());
    revision.main = number;
    revision.records = {{{number, 0}, key, {.created = 2, .value = DigestOf(AsBytes(value))}}};
  }
};

TEST_CASE("APutThatKeepsTheValueIsNotMistakenForTheOneThatSetIt") {
  Writes writes;
  writes.Put("kept", "old");
  writes.Put("between", "1");
  writes.Put("kept", "old", /*keeps_value=*/true);
  writes.Put("after", "2");
  writes.Put("after", "3");
  // Large values can end the comparison before the first record of the key.
  writes.revisions.resize(3);
  MatchRevisions(writes.window, writes.revisions);
  for (std::size_t i = 0; i < writes.revisions.size(); ++i) CHECK(writes.revisions[i].writer == i);
}

}  // namespace
}  // namespace rescue::etcd::alignment_test
