// The lines `cluster` and `data` of a diagnosis. Private to this library.
#pragma once

#include "rescue/advice/causes/situation.h"

namespace rescue::causes {

// Describes the other members. `after_leading` follows those that have a leader.
std::string DescribeCluster(const Situation& situation, std::string_view after_leading);

// Gives this member's position, and what a repair would lose if that is known.
std::string DescribeData(const Situation& situation);

}  // namespace rescue::causes
