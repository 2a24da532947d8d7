#include "rescue/live/network/name_service.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::host {
namespace {

using Names = std::vector<std::string>;

TEST_CASE("TheHostsFileAnswersWithoutANameServer") {
  const NameService names("# kubelet\n10.244.0.4\tEtcd-2.svc etcd-2 # own\nnonsense other\n", "");
  CHECK(names.Resolve("etcd-2.svc.") == Names{"10.244.0.4"});
  CHECK(names.Resolve("etcd-2") == Names{"10.244.0.4"});
  CHECK(names.Resolve("own").value_or(Names()).empty());
  CHECK(names.Resolve("other").value_or(Names()).empty());
}

TEST_CASE("ShortNamesAreTriedWithTheSearchDomainsFirst") {
  const NameService names("", "search shop.svc svc\noptions timeout:1 ndots:2\n");
  CHECK(names.Candidates("a.b") == Names{"a.b.shop.svc", "a.b.svc", "a.b"});
  CHECK(names.Candidates("a.b.c") == Names{"a.b.c", "a.b.c.shop.svc", "a.b.c.svc"});
  CHECK(names.Candidates("a.") == Names{"a."});
}

TEST_CASE("OnlyWholeAddressRecordsOfADnsResponseCount") {
  using namespace std::string_literals;
  const std::string head = "\x00\x01\x81\x80\x00\x01\x00\x02\x00\x00\x00\x00"s;
  const std::string question = "\x01x\x00\x00\x01\x00\x01"s;
  const std::string alias = "\xc0\x0c\x00\x05\x00\x01\x00\x00\x00\x05\x00\x04\x01y\xc0\x0c"s;
  const std::string address = "\xc0\x0c\x00\x01\x00\x01\x00\x00\x00\x05\x00\x04\x0a\x00\x00\x05"s;
  const std::string response = head + question + alias + address;
  CHECK(AddressesInDnsResponse(AsBytes(response)) == Names{"10.0.0.5"});
  for (std::size_t size = 0; size < response.size(); ++size) {
    CHECK(AddressesInDnsResponse(ToBytes(AsBytes(response).first(size))).empty());
  }
}

}  // namespace
}  // namespace rescue::host
