#include "rescue/programs/toolbox/places.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/command.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/remote_mounts.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/live/local/this_node.h"
#include "rescue/live/network/sockets.h"
#include "rescue/programs/shared/output.h"
#include "rescue/unlock/secret/prompt.h"

namespace rescue::cli {
namespace {

std::string HeadingOf(const session::Option& option) {
  using enum session::Option::Kind;
  if (option.Is(kPlace | kJournal)) return "Target";
  if (option.Is(kSecret | kUnlocking)) return "Secrets";
  if (option.Is(kReading)) return kOutput;
  return option.Is(kBackup) ? "Backups" : "Changes";
}

// Declares the option that a slot of this type needs.
struct DeclareSlot {
  CLI::App& command;
  std::string name;
  std::string help;

  CLI::Option* operator()(bool* on) const { return command.add_flag(name, *on, help); }
  CLI::Option* operator()(const session::OneOf& one) const {
    return AddChoice(command, name, one, help);
  }
  CLI::Option* operator()(const session::SourceName& slot) const {
    return command.add_option_function<std::string>(
        name, [slot](const std::string& text) { slot.source->SetName(text); }, help);
  }
  CLI::Option* operator()(const session::SourceMerges& slot) const {
    return command.add_flag_callback(name, [slot] { slot.source->SetMerge(true); }, help);
  }
  // Of jobs only.
  template <typename Value>
    requires(!std::is_pointer_v<Value>)
  CLI::Option* operator()(const Value&) const {
    return nullptr;
  }
  template <typename Value>
  CLI::Option* operator()(Value* value) const {
    return command.add_option(name, *value, help);
  }
};

std::unexpected<Error> NoTarget(std::string message, Prose hint) {
  return Fail(ErrorKind::kUsage, "no-target", std::move(message), std::move(hint));
}

// Returns the command that restores a backup to where this machine's etcd will read it.
std::string PlanBackup(const node::Inventory& search, const std::string& from) {
  std::string directory = search.MissingDirectory();
  if (directory.empty()) directory = search.usual_place;
  if (search.with_data().size() == 1) directory = search.with_data().front();
  return fmt::format("etcd-rescue plan {} --from {}",
                     directory.empty() ? "DIR" : ShellWord(directory), from);
}

// Returns the command for a backup that was typed in place of a directory, as etcdutl takes it.
std::string PlanFromFile(const PlaceWords& words, const std::string& file) {
  std::string target;
  for (const std::string& directory : words.directories) {
    if (directory == file) continue;
    target += (directory.starts_with('-') ? " --data-dir=" : " ") + ShellWord(directory);
  }
  std::string command =
      target.empty() && words.disks.empty()
          ? PlanBackup(live::SearchMachine().value_or(node::Inventory()), ShellWord(file))
          : fmt::format("etcd-rescue plan{} --from {}", target, ShellWord(file));
  command +=
      FormatOptions("--disk", words.disks) + FormatOptions("--wal-dir", words.log_directories);
  session::Request typed = words.request;
  session::Request defaults = PlaceWords().request;
  for (const session::Option& option : session::AllOptions()) {
    if (!option.Is(session::Option::kOfPlan | session::Option::kJournal) ||
        option.name == "peer-url")
      continue;
    const session::Slot slot = option.slot(typed);
    const std::string value = session::OptionText(slot);
    if (value == session::OptionText(option.slot(defaults))) continue;
    command += fmt::format(" --{}", option.name);
    if (!std::holds_alternative<bool*>(slot)) command += " " + ShellWord(value);
  }
  return command + FormatOptions("--peer-url", typed.change.options.peer_urls);
}

// Returns what to do on a machine without data.
std::string OfferBackup(const node::Inventory& search) {
  const node::Layout* const place = search.awaited();
  if (place && !place->sqlite.empty()) {
    return fmt::format(
        "{} uses SQLite on this node ({}), so there is no etcd to recover; to start it, run: {}",
        place->host.kind->name, place->sqlite, node::HowToStart(place->host).command.shell);
  }
  if (const std::vector<std::string> copies = search.UnusedData(); !copies.empty()) {
    return fmt::format(
        "this machine has a data directory that no known etcd uses, possibly an old copy; to "
        "inspect it, run: etcd-rescue plan {}",
        ShellWord(copies.back()));
  }
  // K3s and RKE2 save their own there.
  const std::string saved =
      place ? JoinPath(ParentPath(place->data_directory), "snapshots") : std::string();
  return fmt::format(
      "specify a data directory (--data-dir) or etcd's disk (--disk); if you have only a backup, "
      "run: {}",
      PlanBackup(search, place && MachineFiles()->Stat(saved) ? ShellWord("/" + saved) : "BACKUP"));
}

// The data directories of this machine are worth a word to somebody who named none.
Result<Prose> OfferPlaces(const std::string& backup) {
  ASSIGN_OR_RETURN(const node::Inventory search, live::SearchMachine());
  const std::vector<std::string>& found = search.with_data();
  if (found.empty() && !backup.empty()) {
    return fmt::format("specify the data directory to restore into; for example, run: {}",
                       PlanBackup(search, ShellWord(backup)));
  }
  if (found.empty() && search.elsewhere) {
    return NoTarget(search.elsewhere->message, OfferBackup(search));
  }
  if (found.empty()) return OfferBackup(search);
  if (found.size() == 1) {
    return fmt::format("specify the data directory; this machine has one at {}",
                       ShellWord(found.front()));
  }
  // Recovering one member after the other would make a cluster of each.
  if (node::FindClusters(found).size() < found.size()) {
    return fmt::format(
        "this machine has several members of one cluster; `etcd-rescue diagnose` tells which of "
        "these data directories to use: {}",
        fmt::join(found, ", "));
  }
  Prose hint = "choose one of the data directories on this machine: ";
  for (const std::string& path : found)
    hint +=
        (&path == found.data() ? "" : ", or ") + AsCommand("etcd-rescue plan " + ShellWord(path));
  return hint;
}

Result<SecretBytes> ReadBytes(const std::string& path) {
  if (path == "-") return secret::ReadSecretFd(STDIN_FILENO, "standard input");
  return secret::ReadSecretFile(path);
}

// The whole content of a file, unchanged, as cryptsetup's --key-file.
Result<secret::Secret> ReadKeyFile(const std::string& path) {
  ASSIGN_OR_RETURN(auto bytes, ReadBytes(path));
  return secret::Secret(secret::Passphrase{std::move(bytes)});
}

// The first line of a file; a terminal is asked without echo.
Result<secret::Secret> ReadPassphrase(const std::string& path) {
  if (path == "-" && ::isatty(STDIN_FILENO) == 1) {
    ASSIGN_OR_RETURN(auto typed,
                     secret::AskForLine(secret::DefaultSources(), "\r\nPassphrase (not shown): "));
    return secret::Secret(secret::Passphrase{std::move(typed)});
  }
  ASSIGN_OR_RETURN(SecretBytes bytes, ReadBytes(path));
  bytes = secret::FirstLine(std::move(bytes));
  if (bytes.empty()) {
    return Fail(
        ErrorKind::kCannotUnlock, "no-secret",
        "cannot read the passphrase: the first line is empty",
        "put the passphrase on the first line of the file, or use --key-file for a binary key");
  }
  return secret::Secret(secret::Passphrase{std::move(bytes)});
}

// Reads once, however many disks ask: standard input can be read only once.
std::function<Result<secret::Secret>()> Shared(std::function<Result<secret::Secret>()> read) {
  return [read = std::move(read),
          kept = std::make_shared<std::optional<secret::Secret>>()]() -> Result<secret::Secret> {
    if (!*kept) {
      ASSIGN_OR_RETURN(*kept, read());
    }
    return secret::CopyOf(**kept);
  };
}

// One for all disks, or one for each. Nothing: the disk's token opens it, without a PIN.
std::function<Result<secret::Secret>()> ReaderOf(const PlaceWords& words,
                                                 const std::string& option) {
  const session::DiskRequest& disk = *words.request.disk;
  if (!disk.key_file.empty()) return Shared([path = disk.key_file] { return ReadKeyFile(path); });
  if (!disk.passphrase_file.empty()) {
    return Shared([path = disk.passphrase_file] { return ReadPassphrase(path); });
  }
  if (disk.use_token) return {};
  secret::SecretSources sources = SourcesFrom(words);
  sources.any_text = true;
  return Shared(SecretFrom(option, std::move(sources)));
}

}  // namespace

PlaceWords::PlaceWords() {
  request.live = live::ThisNode();
  secret::SecretSources& sources = request.disk.emplace().sources = secret::DefaultSources();
  sources.connect_socket = host::ConnectUnixSocket;
}

CLI::Option* AddChoice(CLI::App& command, const std::string& name, const session::OneOf& one,
                       const std::string& help) {
  const auto choose = [one](const std::string& word) {
    one.choose(static_cast<std::size_t>(std::ranges::find(one.words, word) - one.words.begin()));
  };
  return command.add_option_function<std::string>(name, choose, help)
      ->check(CLI::IsMember(std::vector<std::string>(one.words.begin(), one.words.end())));
}

void PlaceWords::Add(CLI::App& command, unsigned kinds) {
  const std::map<std::string_view, std::vector<std::string>*> lists = {
      {"data-dir", &directories},
      {"disk", &disks},
      {"wal-dir", &log_directories},
      {"secret", &secrets},
      {"accept", &accept}};
  for (const session::Option& option : session::AllOptions()) {
    if (!option.Is(kinds)) continue;
    Group(command, HeadingOf(option), option.Is(session::Option::kForExperts));
    const std::string name =
        fmt::format("--{}{}", option.name, option.name == "data-dir" ? ",DIRECTORY" : "");
    const std::string help = option.Help();
    const auto list = lists.find(option.name);
    CLI::Option* const added =
        list == lists.end()
            ? std::visit(DeclareSlot{command, name, help}, option.slot(request))
            : command.add_option(name, *list->second, help)->allow_extra_args(false);
    if (!option.value.empty()) added->type_name(std::string(option.value));
    if (option.Is(session::Option::kBackup) && option.name != "from") {
      added->needs(command.get_option("--from"));
    }
  }
}

void PlaceWords::Declare(CLI::App& command, bool with_file) {
  using enum session::Option::Kind;
  Add(command, kPlace | kSecret | kUnlocking | kRefusals);
  if (with_file) {
    command.get_option("--data-dir")
        ->type_name("PATH")
        ->description(
            "etcd's data directory, a snapshot or a database file; the database file is "
            "member/snap/db");
  }
  for (const char* const other : {"--passphrase-file", "--token"}) {
    command.get_option(other)->excludes(command.get_option("--key-file"));
  }
  Group(command, kOutput);
  command.add_flag("--json", json, "print the result as JSON");
  command.add_flag("-v,--verbose", verbose, "show all details");
  AddProgress(command);
  Group(command, kOutput);
}

void PlaceWords::AddProgress(CLI::App& command) {
  Group(command, kOutput, /*for_experts=*/true);
  command
      .add_option("--progress", progress,
                  "report the progress of each stage as JSON lines on standard error")
      ->check(CLI::IsMember({"json"}));
}

secret::SecretSources SourcesFrom(const PlaceWords& words) {
  secret::SecretSources sources = words.request.disk->sources;
  if (sources.pin_file == "prompt") sources.pin_file.clear();
  return sources;
}

Result<std::vector<session::Request>> MakeRequests(const PlaceWords& words) {
  // Of a disk, or of an object store.
  if (!words.disks.empty() || !words.request.change.source.is_own_data()) GuardSecrets();
  const std::vector<std::string>& secrets = words.secrets;
  if (secrets.size() > 1 && secrets.size() != words.disks.size()) {
    return NoTarget("the number of --secret options does not match the number of disks",
                    "give --secret once for all disks, or once for each --disk");
  }
  session::Request common = words.request;
  for (const std::string& accepted : words.accept) {
    RETURN_IF_ERROR(session::AcceptByName(accepted, common));
  }
  session::DiskRequest disk = *std::exchange(common.disk, std::nullopt);
  std::vector<session::Request> requests;
  for (const auto& directory : words.directories) {
    RETURN_IF_ERROR(host::RefuseDeadMount(directory));
    std::error_code error;
    if (std::filesystem::is_regular_file(directory, error)) {
      return NoTarget(directory + " is a file, not a data directory",
                      fmt::format("specify the directory that contains member/. If the file is a "
                                  "backup, the status command checks it; to restore it, run: {}",
                                  PlanFromFile(words, directory)));
    }
    requests.push_back(common);
    requests.back().data_directory = directory;
  }
  const bool one_each = secrets.size() > 1;
  disk.secret_from = OnlySecret(words);
  disk.secret = ReaderOf(words, disk.secret_from);
  disk.secret_was_named = !secrets.empty() || !disk.key_file.empty() ||
                          !disk.passphrase_file.empty() || !disk.sources.credentials.empty();
  for (std::size_t i = 0; i < words.disks.size(); ++i) {
    disk.name = words.disks[i] == "auto" ? "" : words.disks[i];
    if (one_each) disk.secret = ReaderOf(words, secrets[i]);
    requests.push_back(common);
    requests.back().disk = disk;
  }
  if (!words.log_directories.empty() && words.log_directories.size() != requests.size()) {
    return NoTarget(
        "the number of --wal-dir options does not match the number of data directories and disks",
        "give --wal-dir once for each --data-dir and --disk, or omit it");
  }
  for (std::size_t i = 0; i < words.log_directories.size(); ++i) {
    requests[i].log_directory = words.log_directories[i];
  }
  return requests;
}

void NameTheOnly(PlaceWords& words) {
  if (!words.directories.empty() || !words.disks.empty()) return;
  std::vector<std::string> found = live::DirectoriesWithData();
  if (found.size() == 1) words.directories = std::move(found);
}

Result<session::Request> MakeRequest(const PlaceWords& words) {
  if (!words.directories.empty() && words.disks.size() == 1) {
    PlaceWords disk = words;
    disk.directories.clear();
    ASSIGN_OR_RETURN(auto request, MakeRequest(disk));
    request.data_directory = words.directories.front();
    // Main and events, for instance.
    request.disk->other_directories.assign(words.directories.begin() + 1, words.directories.end());
    return request;
  }
  ASSIGN_OR_RETURN(auto requests, MakeRequests(words));
  if (!requests.empty() && (requests.size() == 1 || words.directories.empty())) {
    for (std::size_t i = 1; i < requests.size(); ++i) {
      requests.front().disk->more.push_back(requests[i].disk->name);
    }
    return std::move(requests.front());
  }
  if (requests.empty()) {
    ASSIGN_OR_RETURN(const std::string offer, OfferPlaces(words.request.change.source.name()));
    return NoTarget("no data directory or disk was specified", offer);
  }
  return NoTarget(
      fmt::format("this command takes one target, but {} were specified", requests.size()),
      "specify only one data directory or disk");
}

}  // namespace rescue::cli
