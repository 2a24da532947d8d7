#include "rescue/programs/toolbox/look.h"

namespace rescue::cli {
namespace {

struct SaveCommand {
  PlaceWords places;
  std::string out;  // a new file

  void Declare(CLI::App& command) {
    places.Declare(command);
    Group(command, "Backups");
    command.add_option("--out", out, "the snapshot file to create")->required()->type_name("FILE");
    places.Add(command, session::Option::kReading);
    command.get_option("--quick")->group("Backups");
  }
  int Run(const Typed&) const {
    return ShowFound(
        places, "snapshot-save", /*has_written=*/true, [&](Looking& looking, Found& found) {
          return looking.Into(places,
                              [&](const auto& target) { return Save(target, looking, found); });
        });
  }
  Result<std::string> Save(const datadir::Target& target, Looking& looking, Found& found) const {
    ASSIGN_OR_RETURN(const auto saved, session::SaveSnapshot(target, {out, !places.request.quick},
                                                             looking.Progress()));
    found.TakeAll(saved);
    return fmt::format("{} written", saved.out);
  }
};

}  // namespace

const Command kSnapshotSaveCommand = {
    .name = "snapshot save",
    .help = "save a member's database as a snapshot file, with its SHA-256",
    .examples = R"(
  etcd-rescue snapshot save /var/lib/etcd --out before.db
  etcd-rescue snapshot save --disk auto --secret master-secret.json --out before.db
Writes the same file as `etcdctl snapshot save`, but does not need a running etcd.)",
    .declare = Own<SaveCommand>};

}  // namespace rescue::cli
