#include "rescue/cli/look.h"
#include "rescue/live/rejoin_status.h"

namespace rescue::cli {
namespace {

Result<std::string> TakeNext(const datadir::Target& target, Found& found) {
  ASSIGN_OR_RETURN(const auto way, live::FindWayBack(target));
  found.document = report::ToJson(way);
  found.lines = report::ToText(report::Answer(way));
  return found.lines.front();
}

struct NextCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal);
  }
  int Run(const Typed&) const { return ShowAfterwards(places, "next", TakeNext); }
};

}  // namespace

const Command kNextCommand = {
    .name = "next",
    .help = "how far it is to three members that vote, and what to type next",
    .examples = R"(
  etcd-rescue next
  etcd-rescue next /var/lib/etcd --json
On any node with a member, at any time after a rescue. Nothing is written, and an etcd that runs is
not disturbed.)",
    .declare = Own<NextCommand>};

}  // namespace rescue::cli
