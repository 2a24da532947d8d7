// States a loss in what people care about: objects by kind and namespace, or else keys by prefix.
// Every interface uses these words.
#pragma once

#include "rescue/etcd/compare/verdict.h"

namespace rescue::etcd {

// "no writes", "1 write", "up to 5 writes", "3 to 5 writes" or "an unknown number of writes".
std::string Describe(const WriteCount& writes);

// Returns what follows "loses": "6 objects: 4 Secrets and 2 Deployments in shop", or "no object,
// only heartbeats and events". Without the keys it counts the writes. `kept` names the other copy,
// and `holders` those that are given up, if the context does not.
std::string DescribeLoss(const OwnPart& lost, std::string_view kept,
                         const std::vector<std::string>& holders = {});

// "m2 has 1 object that the cluster lacks, and may have deleted since: 1 Pod in shop". The part must
// have keys.
std::string DescribeMaybeDeleted(const OwnPart& part, std::string_view holder,
                                 std::string_view kept);

// "6 objects: 4 Secrets and 2 Deployments in shop". `qualifier` follows the noun.
std::string DescribeKeys(const KeySet& keys, std::string_view qualifier = {});
// "4 Secrets and 2 Deployments in shop"
std::string DescribeKinds(const KeySet& keys);

// "keeping m0 loses 6 objects: ...", or "keeping m1 undoes the restore".
std::string DescribeChoice(std::string_view kept, const OwnPart& lost);

// "keeping m0 loses ... Keeping m1 loses ..."
std::string DescribeBothChoices(const Parting& parting, std::string_view first,
                                std::string_view second);

// Returns one printable line for each key.
std::vector<std::string> ListLostKeys(const OwnPart& lost);

}  // namespace rescue::etcd
