// Nothing is written, but values into a folder that is named.
#include <unistd.h>

#include <filesystem>

#include "rescue/base/json.h"
#include "rescue/base/whole_file.h"
#include "rescue/cli/look.h"
#include "rescue/node/etcdctl.h"
#include "rescue/undelete/deleted_objects.h"

namespace rescue::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kNothing =
    "Nothing that was deleted is missing, as far back as etcd's data tell.";

// Nothing of Kubernetes' is called so.
bool IsPlace(const std::string& word) {
  std::error_code error;
  return word.starts_with('/') || word.starts_with('.') || fs::exists(word + "/member", error);
}

struct DeletedCommand {
  PlaceWords places;
  undelete::MissingRequest wanted;
  std::optional<std::string> prefix;
  std::string folder;
  bool show_value = false;
  bool show_secrets = false;

  void Declare(CLI::App& command) {
    places.Declare(command);
    // Its place belongs to the names.
    command.remove_option(command.get_option("--data-dir"));
    Group(command, "What to work on");
    command.add_option("--data-dir", places.directories, "etcd's data directory")
        ->allow_extra_args(false)
        ->type_name("DIR");
    Group(command, "What to bring back");
    command.add_option("NAME", wanted.names,
                       "a namespace, a definition (widgets.example.com), or an object (vault/db)");
    places.Add(command, session::Option::kBackupPlace);
    Group(command, "What to bring back");
    command.add_flag("--older", wanted.older,
                     "also what was changed after the value that is left of it");
    command
        .add_option("--encryption-config", wanted.encryption,
                    "the API server's EncryptionConfiguration; default: what its manifest names")
        ->type_name("FILE");
    command.add_flag("--show-secrets", show_secrets, "print Secrets on a terminal, too");
    Group(command, "Without Kubernetes");
    auto* const keys =
        command.add_option("--prefix", prefix, "list keys that start with this")->type_name("KEY");
    auto* const value =
        command.add_flag("--value", show_value, "print the value of the only key as it is")
            ->needs(keys);
    command.add_option("--to", folder, "write the values into files there, each with its command")
        ->needs(keys)
        ->excludes(value)
        ->type_name("DIR");
  }

  int Run(const Typed& typed) const {
    GuardSecrets();
    StepBack(/*is_waiting=*/true);
    undelete::MissingRequest request = wanted;
    PlaceWords here = places;
    request.backup = std::exchange(here.request.change.backup, {});
    const auto [named, end] = std::ranges::stable_partition(
        request.names, [](const std::string& word) { return !IsPlace(word); });
    here.directories.insert(here.directories.end(), named, end);
    request.names.erase(named, end);
    if (prefix) return RunKeys(here, request, typed);
    const bool lists = request.names.empty() || places.json;
    undelete::FoundMissing found;
    const Status status = Look(here, [&](const datadir::Target& target) -> Status {
      ASSIGN_OR_RETURN(found, undelete::FindMissing(target, request, !lists));
      return {};
    });
    if (lists || !status) return List(found.missing, status, typed, "{}{} | kubectl create -f -");
    return Print(found);
  }

 private:
  using Work = std::function<Status(const datadir::Target&)>;

  // Beside an etcd that serves; a disk through its view.
  static Status Look(const PlaceWords& here, const Work& look) {
    Console talk(STDERR_FILENO);
    StageLines lines(talk, /*brief=*/true, !here.progress.empty());
    return Looking{lines}.Beside(here, [&](const datadir::Target& target) -> Result<std::string> {
      RETURN_IF_ERROR(look(target));
      return std::string("read");
    });
  }

  // `way`: how the names bring it back, behind what was typed.
  int List(const undelete::Missing& missing, const Status& status, const Typed& typed,
           const std::string& way) const {
    return Finish(status, /*has_written=*/false, [&](Console& out) {
      if (places.json) {
        nlohmann::json document = report::FrameJson("deleted", status);
        if (status) document["deleted"] = undelete::ToJson(missing);
        return out.Line(JsonText(document));
      }
      if (!status) return;
      if (missing.objects.empty()) out.Line(kNothing);
      out.Lines(undelete::ToText(missing, places.verbose));
      const std::string names = prefix ? "" : undelete::NamesToType(missing);
      if (missing.objects.empty() || (names.empty() && !prefix)) return;
      std::string command = "etcd-rescue";
      for (const std::string& word : typed.words) {
        if (word != "-v" && word != "--verbose") command += " " + ShellWord(word);
      }
      out.Line("");
      out.Line("bring back   " + fmt::format(fmt::runtime(way), command, names));
    });
  }

  // Documents for kubectl; what a person has to know goes beside them.
  int Print(const undelete::FoundMissing& found) const {
    const bool hides = ::isatty(STDOUT_FILENO) == 1 && !show_secrets;
    std::size_t hidden = 0;
    return Finish({}, /*has_written=*/false, [&](Console& out) {
      for (const undelete::Document& document : found.documents) {
        if (hides && document.kind == "Secret") {
          ++hidden;
        } else {
          out.Line(document.text);
        }
      }
      Console talk(STDERR_FILENO);
      if (hidden > 0) {
        talk.Line(fmt::format("{} Secrets are not shown on a terminal: --show-secrets", hidden));
      }
      if (!found.waiting.empty()) {
        talk.Line(fmt::format("{} more when this is typed again: {}", found.waiting.size(),
                              found.waiting.front()));
      } else if (found.missing.objects.empty()) {
        talk.Line(kNothing);
      }
      // What is not among the documents, and what they do not do.
      undelete::Missing rest = found.missing;
      rest.made_again = 0;
      std::erase_if(rest.objects, [&](const undelete::MissingObject& it) {
        return it.state == undelete::ObjectState::kLast ||
               (wanted.older && it.state == undelete::ObjectState::kOlder);
      });
      talk.Lines(undelete::ToText(rest, places.verbose));
    });
  }

  int RunKeys(const PlaceWords& here, const undelete::MissingRequest& request,
              const Typed& typed) const {
    undelete::Missing missing;
    std::map<std::string, Bytes> values;
    std::vector<std::string> commands;
    const Status status = Look(here, [&](const datadir::Target& target) -> Status {
      std::unique_ptr<RealFileSystem> files;
      if (!folder.empty()) {
        ASSIGN_OR_RETURN(files, RealFileSystem::OpenRoot(folder));
      }
      const std::string put = node::EtcdctlFor(*target.places.kind, "") + " put -- ";
      const auto take = [&](const undelete::MissingObject& key, ByteView value) -> Status {
        if (key.state == undelete::ObjectState::kOlder && !request.older) return {};
        if (show_value) values[key.key] = ToBytes(value);
        if (!files) return {};
        const std::string name = fmt::format("{:04}", commands.size() + 1);
        RETURN_IF_ERROR(WriteWhole(*files, name, OwnAttributes(0600), value));
        // It takes no empty input.
        commands.push_back(
            put + ShellWord(key.key) +
            (value.empty() ? " ''" : " < " + ShellWord((fs::path(folder) / name).string())));
        return {};
      };
      ASSIGN_OR_RETURN(missing, undelete::FindMissingKeys(target, *prefix, request.backup, take));
      // One that is named in full, though others begin as it does.
      if (values.contains(*prefix)) values = {{*prefix, values[*prefix]}};
      if (!show_value || values.size() == 1) return {};
      return Fail(ErrorKind::kUsage, "not-one-key",
                  fmt::format("print a value: {} keys start with {}", values.size(), *prefix),
                  "name one key in full with --prefix; --to DIR writes them all");
    });
    if (!status || (!show_value && commands.empty())) {
      return List(missing, status, typed, "{} --to DIR");
    }
    return Finish({}, /*has_written=*/!commands.empty(), [&](Console& out) {
      if (show_value) return out.Raw(AsText(values.begin()->second));
      out.Lines(commands);
    });
  }
};

}  // namespace

const Command kDeletedCommand = {
    .name = "deleted",
    .help = "objects of Kubernetes that somebody deleted, and how they come back",
    .examples = R"(
  etcd-rescue deleted
  etcd-rescue deleted shop widgets.example.com | kubectl create -f -
  etcd-rescue deleted vault/db --from snapshot.db | kubectl create -f -
  etcd-rescue deleted --prefix /service/
Reads beside an etcd that serves, and writes nothing: kubectl creates, and never overwrites.)",
    .declare = Own<DeletedCommand>};

}  // namespace rescue::cli
