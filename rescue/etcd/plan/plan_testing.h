// A plan for tests that set its fields by hand.
#pragma once

#include "rescue/etcd/plan/plan_text.h"

namespace rescue::etcd {

inline Plan LosslessPlan() {
  return {Strategy::kForceNewCluster,
          {{Kept::Source::kDatabase}, Loss::Nothing(), Risk(Risk::Others::kHaveNoMore)}};
}

}  // namespace rescue::etcd
