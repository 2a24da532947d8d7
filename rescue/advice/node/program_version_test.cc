#include "rescue/advice/node/program_version.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/layout.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

constexpr std::string_view kModules =
    "\nmod\tgo.etcd.io/etcd/server/v3\t(devel)\t\ndep\tgo.etcd.io/etcd/api/v3\tv3.6.4\n=>\t../"
    "api\n";

TEST_CASE("TheVersionIsFoundAnywhereInAProgram") {
  constexpr std::size_t kMiB = std::size_t{1} << 20;
  for (const std::size_t offset : {std::size_t{0}, kMiB - 60, kMiB - 74, kMiB, 2 * kMiB + 5}) {
    testing::Volume volume;
    volume.Add("etcd", std::string(offset, '\0') + std::string(kModules));
    CHECK(ReadEtcdVersion(*volume.View(), "etcd") == "3.6.4");
  }
}

TEST_CASE("AProgramWithoutAModuleListHasNoVersion") {
  testing::Volume volume;
  volume.Add("etcd", "#!/bin/sh\nexec etcd-3.6.4\n");
  CHECK(ReadEtcdVersion(*volume.View(), "etcd").empty());
  CHECK(ReadEtcdVersion(*volume.View(), "missing").empty());
}

TEST_CASE("TheVersionOfAServiceIsThatOfItsProgram") {
  testing::Volume volume;
  volume.Add("etc/systemd/system/etcd.service",
             "[Service]\nExecStart=/opt/bin/etcd --data-dir=/var/lib/etcd\n");
  volume.Add("opt/bin/etcd", std::string(kModules));
  volume.AddMember("var/lib/etcd");
  const Layout layout = volume.Find();
  REQUIRE(layout.etcd);
  CHECK(layout.etcd->version == "3.6.4");
}

}  // namespace
}  // namespace rescue::node
