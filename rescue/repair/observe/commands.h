// The commands that cures are made of, as they are typed on this node. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/advice/node/certificates.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

// `findings` is null without data.
causes::Commands MakeCommands(const datadir::Target& target, const causes::Observations& observed,
                              const etcd::Findings* findings,
                              const node::CertificateFaults& faults);

}  // namespace rescue::observe
