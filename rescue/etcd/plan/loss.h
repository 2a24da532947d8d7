// One rule for every strategy: a plan that drops anything that this disk shows to be acknowledged
// needs --accept-loss, and states the loss as writes and keys.
#pragma once

#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

// Adds what the database lacks under every strategy that keeps it.
void AddDatabaseLoss(const Findings& findings, Plan& plan);

// For a plan that writes a new .snap file, which has no keys of the v2 API.
void AddV2Loss(const Findings& findings, PlanFacts& facts);

// The last step of a plan: counts the writes and keys that it loses.
Status CountLoss(const FileView& data, const Findings& findings, Plan& plan);

// Errors (kDataDamaged): "backend-damaged", "record-unreadable" or "loss-not-accepted".
Status NeedAcceptedLoss(const Findings& findings, const PlanOptions& options, const Plan& plan);

}  // namespace rescue::etcd
