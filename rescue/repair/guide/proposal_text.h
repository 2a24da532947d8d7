// What a repair writes and loses, and the word that allows it. Pure.
#pragma once

#include "rescue/repair/guide/situation.h"

namespace rescue::guide {

// "recover cp-1 as the only member"
std::string DescribeRepair(const Proposal& proposal);

struct Confirmation {
  Description description;
  std::vector<std::string> losses;  // on every attached disk
  std::vector<std::string> words;   // Each one confirms it, and the first is asked for.
};
// `proposal` is for the chosen disk. `details` follows a loss about which the full report has more.
Confirmation DescribeProposal(const Situation& situation, const Proposal& proposal,
                              std::string_view details = {});

}  // namespace rescue::guide
