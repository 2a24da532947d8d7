#include "rescue/cli/look.h"

namespace rescue::cli {
namespace {

struct SaveCommand {
  PlaceWords places;
  std::string out;  // a new file
  bool with_tail = false;

  void Declare(CLI::App& command) {
    places.Declare(command);
    Group(command, "Backups");
    command.add_option("--out", out, "the new file")->required()->type_name("FILE");
    command.add_flag("--with-tail", with_tail,
                     "refuse when entries are only in the log, which no snapshot can hold");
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
    ASSIGN_OR_RETURN(
        const auto saved,
        session::SaveSnapshot(target, {out, with_tail, !places.request.quick}, looking.Progress()));
    found.TakeAll(saved);
    return fmt::format("{} written", saved.out);
  }
};

}  // namespace

const Command kSnapshotSaveCommand = {.name = "snapshot save",
                                      .help = "write the backend as etcdctl does, with its SHA-256",
                                      .examples = R"(
  etcd-rescue snapshot save /var/lib/etcd --out before.db
  etcd-rescue snapshot save --disk auto --secret master-secret.json --out before.db
What `etcdctl snapshot save` would have written, from a survivor that is stopped.)",
                                      .declare = Own<SaveCommand>};

}  // namespace rescue::cli
