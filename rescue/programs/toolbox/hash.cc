#include "rescue/programs/toolbox/look.h"

namespace rescue::cli {
namespace {

struct HashCommand {
  PlaceWords places;
  etcd::HashOptions wanted;

  void Declare(CLI::App& command) {
    places.Declare(command, /*with_file=*/true);
    AddRevision(command, wanted.revision, "hash up to this revision; default: the latest");
  }
  int Run(const Typed&) const {
    return LookAtBackend(places, "hash", [&](const ReadableFile& file, Found& found) -> Status {
      ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
      ASSIGN_OR_RETURN(const auto hash, etcd::HashKeySpace(database, wanted));
      found.Take(hash);
      return {};
    });
  }
};

}  // namespace

const Command kHashCommand = {
    .name = "hash",
    .help = "hash the key space at a revision, to compare it with other members",
    .examples = R"(
  etcd-rescue hash /var/lib/etcd --rev 81234
  etcd-rescue hash snapshot.db
Prints the same hash as `etcdctl endpoint hashkv --rev N` and `etcdutl hashkv --rev N`.)",
    .declare = Own<HashCommand>};

}  // namespace rescue::cli
