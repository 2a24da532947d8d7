#include <unistd.h>

#include "rescue/programs/toolbox/look.h"

namespace rescue::cli {
namespace {

constexpr std::uint64_t kKeysOnAScreen = 20;

struct KeysCommand {
  PlaceWords places;
  std::uint64_t revision = 0;          // 0: the latest
  std::optional<std::uint64_t> limit;  // 0: none
  std::string prefix;
  std::string start_key;
  bool values = false;
  bool usage = false;

  void Declare(CLI::App& command) {
    places.Declare(command, /*with_file=*/true);
    AddRevision(command, revision, "show the keys as of this revision; default: the latest");
    command.add_option("--prefix", prefix, "show only keys that start with this prefix")
        ->type_name("KEY");
    command.add_option("--start-key", start_key, "start the list at this key")->type_name("KEY");
    command
        .add_option("--limit", limit,
                    "show at most this many keys (0 means no limit); default: 20 on a terminal, "
                    "otherwise all")
        ->check(CLI::NonNegativeNumber)
        ->type_name("N");
    command.add_flag("--values", values, "also show the values");
    command
        .add_flag("--usage", usage,
                  "show what uses space in the database; counts keys and bytes for each prefix, or "
                  "for each directory under --prefix, and works while etcd is running")
        ->excludes("--values", "--rev", "--start-key");
  }
  int Run(const Typed&) const {
    if (usage) {
      return LookAtBackend(places, "keys", std::bind_front(&KeysCommand::ShowUsage, this),
                           BackendReading::kWhileRunning);
    }
    return LookAtBackend(
        places, "keys", [&](const auto& file, Found& found) { return Show(file, found); },
        BackendReading::kChecked);
  }
  Status ShowUsage(const ReadableFile& file, Found& found) const {
    ASSIGN_OR_RETURN(auto measured, etcd::MeasureUsage(file, {.within = prefix}));
    if (limit > 0U && *limit < measured.prefixes.size()) measured.prefixes.resize(*limit);
    found.lines = report::ToText(measured);
    found.document = {{"usage", etcd::ToJson(measured)}};
    return {};
  }
  Status Show(const ReadableFile& file, Found& found) const {
    ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
    const bool is_screen = !places.json && ::isatty(STDOUT_FILENO) == 1;
    const etcd::RangeRequest wanted{.prefix = prefix,
                                    .from = start_key,
                                    .limit = limit.value_or(is_screen ? kKeysOnAScreen : 0),
                                    .revision = revision,
                                    .values = values};
    ASSIGN_OR_RETURN(found.keys, etcd::ListKeys(database, wanted));
    found.document = etcd::ToJsonWithoutKeys(*found.keys);
    return {};
  }
};

}  // namespace

const Command kKeysCommand = {.name = "keys",
                              .help = "list keys with their revisions, lease and size",
                              .examples = R"(
  etcd-rescue keys /var/lib/etcd --prefix /registry/pods/ --limit 20
  etcd-rescue keys /var/lib/etcd --prefix /registry/secrets/ --rev 81234
  etcd-rescue keys snapshot.db --start-key /registry/m --values --json
  etcd-rescue keys /var/lib/etcd --usage
Bytes that are not printable are shown as \xNN. With --json, keys and values are base64-encoded.)",
                              .declare = Own<KeysCommand>};

}  // namespace rescue::cli
