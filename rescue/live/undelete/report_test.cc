#include "rescue/live/undelete/report.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::undelete {
namespace {

TEST_CASE("WhatCannotBeReadIsNotCalledEncrypted") {
  MissingObject object;
  object.kind = "thing";
  object.place = "shop/a";
  object.with = "namespace shop";
  object.state = ObjectState::kClosed;
  object.problem = "it is neither protobuf nor JSON";
  Missing missing;
  missing.objects = {object, object};
  CHECK(Format(ToText(missing, /*verbose=*/false)) ==
        std::vector<std::string>{"-  namespace shop  2 objects, 2 unreadable (-v shows why)"});
  CHECK(Format(ToText(missing, /*verbose=*/true)).at(1).ends_with(object.problem));
}

}  // namespace
}  // namespace rescue::undelete
