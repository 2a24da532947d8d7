// One rule for every strategy: a plan that drops anything that this disk shows to be acknowledged
// needs --accept-loss, and states the loss as writes and keys. Private to this library.
#pragma once

#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

// Adds what the database lacks under every strategy that keeps it.
void AddDatabaseLoss(const Findings& findings, Plan& plan);

// Counts the writes and keys of the WAL entries that the plan drops, moves `plan.lost` to
// `plan.lost_details`, and puts a summary of at most three lines in its place.
Status SummarizeLoss(const FileView& data, const Findings& findings, Plan& plan);

// Errors (kDataDamaged): "backend-damaged", "record-unreadable" or "loss-not-accepted".
Status NeedAcceptedLoss(const Findings& findings, const PlanOptions& options, const Plan& plan);

}  // namespace rescue::etcd
