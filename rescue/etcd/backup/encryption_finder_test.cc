#include "rescue/etcd/backup/encryption_finder.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/backup/store_testing.h"

namespace rescue::backup {
namespace {

std::string ProviderIn(ByteView pages) {
  EncryptionFinder finder;
  finder.Look(pages);
  return finder.provider();
}

TEST_CASE("Secrets that are encrypted at rest are seen, whatever their size") {
  for (const std::size_t size : {10U, 200U, 30'000U}) {
    testing::History history = testing::SampleHistory(50);
    history.Put("/registry/secrets/default/token",
                "k8s:enc:secretbox:v1:key1:" + std::string(size, 'x'));
    CHECK(ProviderIn(testing::FullContent(history, history.revision())) == "secretbox");
  }
}

TEST_CASE("A text that speaks of encryption is none") {
  testing::History history = testing::SampleHistory(50);
  CHECK(ProviderIn(testing::FullContent(history, history.revision())).empty());
  history.Put("/registry/configmaps/default/notes", "* look for k8s:enc:aescbc:v1:key1: there");
  history.Put("/registry/configmaps/default/more", "k8s:enc:");
  CHECK(ProviderIn(testing::FullContent(history, history.revision())).empty());
}

}  // namespace
}  // namespace rescue::backup
