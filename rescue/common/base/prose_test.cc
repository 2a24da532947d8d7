#include "rescue/common/base/prose.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue {
namespace {

std::string InCapitals(std::string_view name) { return name == "--disk" ? "DISK" : "OTHER"; }

TEST_CASE("EachInterfaceRendersAnOfferInItsOwnWay") {
  const Prose offer = Offer("attach {} disks[, or use <--disk DEVICE>]; keep etcd's --wal-dir", 2);
  CHECK(offer.text() == "attach 2 disks, or use --disk DEVICE; keep etcd's --wal-dir");
  CHECK(offer.WithoutOptions() == "attach 2 disks; keep etcd's --wal-dir");
  CHECK(offer.WithOptionsAs(InCapitals) ==
        "attach 2 disks, or use DISK DEVICE; keep etcd's --wal-dir");
}

TEST_CASE("WhatRemainsWithoutOptionsDoesNotBeginWithASeparator") {
  CHECK(Offer("[add <--name>]; or attach the root disk").WithoutOptions() ==
        "or attach the root disk");
  CHECK(Offer("[add <--name>]").WithoutOptions().empty());
  CHECK(Offer("<--strategy> restore").WithoutOptions() == "strategy restore");
}

TEST_CASE("TextFromADiskIsNeverMarkup") {
  const std::string name = "[<--disk> {}]; --compact";
  const Prose offer = Offer("remove {}[ with <--disk> {}]", name, name);
  CHECK(offer.text() == "remove " + name + " with --disk " + name);
  CHECK(offer.WithoutOptions() == "remove " + name);
  CHECK(Prose(name).WithOptionsAs(InCapitals) == name);
}

TEST_CASE("OptionsStayValuesInALongerText") {
  const Prose inner = Offer("use a backup[ (<--from>)]");
  CHECK(("first, " + inner + "; then wait").WithoutOptions() == "first, use a backup; then wait");
  CHECK(Offer("wait, or {}", inner).WithoutOptions() == "wait, or use a backup");
  CHECK(Offer("wait[, or {}]", inner).WithoutOptions() == "wait");
  CHECK(Prose(inner.pieces()).WithOptionsAs(InCapitals) == "use a backup (OTHER)");
}

}  // namespace
}  // namespace rescue
