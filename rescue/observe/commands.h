// The commands that cures are made of, as they are typed on this node. Private to this library.
#pragma once

#include "rescue/causes/observations.h"
#include "rescue/datadir/data_dir.h"
#include "rescue/node/certificates.h"

namespace rescue::observe {

// `findings` is null without data. Commands::apply_options is left to FindApplyOptions.
causes::Commands MakeCommands(const datadir::Target& target, const causes::Observations& observed,
                              const etcd::Findings* findings,
                              const node::CertificateFaults& faults);

// Returns the options with which apply works on this data, or nullopt if no strategy does. This
// plans every strategy, unless `advice` has the result.
std::optional<std::string> FindApplyOptions(const datadir::Target& target,
                                            const etcd::Findings& findings,
                                            const etcd::Advice* advice,
                                            const causes::Alarms& alarms);

}  // namespace rescue::observe
