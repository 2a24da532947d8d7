// Groups deletions into incidents, so that restoring an accident does not also undo an earlier,
// deliberate deletion.
//
//  1. A deletion that another one caused belongs to the incident of its cause, however late it came.
//  2. Other deletions in one namespace form a burst until there is a pause of more than 15 seconds.
//  3. A burst joins the previous incident if it begins within 15 seconds of that incident's bursts.
//     Only the first 30 seconds of a burst count, so a namespace with constant churn attracts nothing.
//
// Objects that are left out, such as the pods of a Deployment, neither start nor extend an incident.
#pragma once

#include "rescue/live/undelete/deleted_objects.h"

namespace rescue::undelete {

// Returns whether there was provably a pause between two moments that separates incidents.
bool AreApart(const Moment& earlier, const Moment& later);

// Sets the causes and relations of all objects, the omissions that follow from them, and their
// incident numbers. An incident's number is the Raft index at which its first deletion began.
void LinkObjects(DeletedObjects& deleted);

// Indexes into DeletedObjects::objects.
using Incident = std::vector<std::size_t>;

// Groups some of the objects, newest incident first. Deletions from before the WAL form the last one.
// Objects that are left out are added to an incident only if they were deleted during it.
std::vector<Incident> GroupIntoIncidents(std::span<const DeletedObject> objects,
                                         std::span<const std::size_t> subset);

}  // namespace rescue::undelete
