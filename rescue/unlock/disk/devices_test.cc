#include "rescue/unlock/disk/devices.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::disk {
namespace {

TEST_CASE("GooglesDeviceNameIsReadFromTheNamespacesVendorData") {
  const auto name_in = [](std::string_view vendor_data) {
    Bytes data(384, std::byte{0xff});
    Append(data, AsBytes(vendor_data));
    data.resize(4096);
    return GoogleDeviceName(data);
  };
  CHECK(name_in(R"({"device_name":"cp-1-state","disk_type":"PERSISTENT"})") == "cp-1-state");
  CHECK(name_in(R"({"device_name":7})").empty());
  CHECK(name_in(R"({"device_name":"cut)").empty());
  CHECK(name_in(std::string(3712, '[')).empty());
  CHECK(name_in("").empty());
  CHECK(GoogleDeviceName({}).empty());
}

}  // namespace
}  // namespace rescue::disk
