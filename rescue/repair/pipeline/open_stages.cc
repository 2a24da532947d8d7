// Find, Unlock and Close (stages.h).
#include "rescue/repair/pipeline/stages.h"

namespace rescue::session {

Result<Place*> Find(Session& session) {
  ASSIGN_OR_RETURN(session.place, session.make_place(session.context));
  const Status found = session.place->Find();
  session.context.Publish(session.place->facts());
  RETURN_IF_ERROR(found);
  return session.place.get();
}

Result<Instances> Unlock(Session& session, Place& found) {
  const Context& context = session.context;
  const Request& request = context.request;
  if (Status opened = found.OpenToRead(); !opened) {
    context.Publish(found.facts());
    Error error = std::move(opened).error();
    const bool may_be_about_cluster = NeedsPlan(request.command) && !request.disk &&
                                      (IsNotFound(error) || error.code == "in-use");
    return Fail(may_be_about_cluster ? session.gate.Explain(request, found.target(), error)
                                     : error);
  }
  PublishPlace(context, found, /*plan=*/nullptr);
  RETURN_IF_ERROR(CheckNotCancelled(context));
  // A cluster that works is refused before its data is read, which etcd keeps changing.
  if (NeedsPlan(request.command) && found.is_etcd_running()) {
    RETURN_IF_ERROR(session.gate.Check(request, found.target()));
  }
  return Instances(session);
}

Status Close(Session& session, Status done) {
  if (!session.place) return done;
  const Context& context = session.context;
  session.other_changes.clear();
  session.change.reset();
  const std::unique_ptr<Place> place = std::move(session.place);
  const std::optional<etcd::Plan>& plan = context.published().plan;
  RETURN_IF_ERROR(context.Produce(report::Closed(), [&](report::Closed& result) {
    return place->Close(std::move(done), plan ? &*plan : nullptr, result);
  }));
  context.Publish(place->facts());
  return {};
}

}  // namespace rescue::session
