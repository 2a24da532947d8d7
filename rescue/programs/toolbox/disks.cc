#include "rescue/common/base/json.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/disks/choose_disk.h"
#include "rescue/repair/report/disk.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {
namespace {

struct DisksCommand {
  bool json = false;

  void Declare(CLI::App& command) { command.add_flag("--json", json, "print the result as JSON"); }
  int Run(const Typed&) const {
    const auto disks = session::FindDisks();
    const Status status = disks ? Status() : Fail(disks.error());
    return Finish(status, /*has_written=*/false, [&](Console& out) {
      if (json) {
        nlohmann::json document = report::FrameJson("disks", status);
        document["disks"] = nlohmann::json::array();
        if (disks) {
          for (const auto& disk : *disks) document["disks"].push_back(report::ToJson(disk));
        }
        return out.Document(JsonText(document));
      }
      if (!disks) return;
      out.Lines(report::DescribeDisks(*disks));
    });
  }
};

}  // namespace

const Command kDisksCommand = {
    .name = "disks",
    .help = "list disks and their contents, and show which ones hold etcd data",
    .examples = R"(
  etcd-rescue disks --json)",
    .declare = Own<DisksCommand>};

}  // namespace rescue::cli
