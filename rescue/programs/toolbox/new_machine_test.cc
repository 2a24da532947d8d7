#include "rescue/programs/toolbox/new_machine.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::cli {
namespace {

TEST_CASE("OthersReachAMachineWhereItsDefaultRouteBegins") {
  constexpr std::string_view kRoutes =
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
      "cni0\t0000F40A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"
      "ens3\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n";
  CHECK(DefaultInterface(kRoutes) == "ens3");
  CHECK(DefaultInterface(kRoutes.substr(0, kRoutes.find("ens3"))).empty());
  CHECK(DefaultInterface("").empty());
}

}  // namespace
}  // namespace rescue::cli
