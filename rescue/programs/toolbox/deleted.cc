// `etcd-rescue deleted`. It writes nothing except the files of --to.
#include <unistd.h>

#include <filesystem>

#include "rescue/advice/node/etcdctl.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/undelete/deleted_keys.h"
#include "rescue/live/undelete/encryption_config.h"
#include "rescue/live/undelete/listing.h"
#include "rescue/live/undelete/other_source.h"
#include "rescue/live/undelete/versions.h"
#include "rescue/programs/toolbox/look.h"
#include "rescue/repair/backups/open_file.h"

namespace rescue::cli {
namespace {

namespace fs = std::filesystem;

// The options that printed commands set themselves. All others are repeated as they were typed.
constexpr std::string_view kSelectionOptions[] = {
    "NAME",      "--kind",  "--since",    "--until",  "--incident", "--all",
    "--list",    "--older", "--at",       "--prefix", "--value",    "--to",
    "--verbose", "--json",  "--data-dir", "--from",   "--progress", "--diverged"};

// Tells a data directory or a snapshot file from the name of an object.
bool IsPlace(const std::string& word) {
  std::error_code error;
  if (word.starts_with('/') || word.starts_with('.') || fs::exists(word + "/member", error))
    return true;
  return fs::is_regular_file(word, error) &&
         session::LookAtFile(word, [](const ReadableFile& file) -> Status {
           RETURN_IF_ERROR(bolt::Database::Open(file));
           return {};
         });
}

// What the command reads, while it is open.
struct OpenedData {
  undelete::DataSource source;
  const datadir::Target* target;  // null for a snapshot file
  std::string command;            // reads the same data in the same way
  std::vector<std::string> notes = {};

  std::string Etcdctl() const {
    return target == nullptr
               ? "etcdctl"
               : node::Format(node::ResolveEtcdctl(target->places.host, ""), /*reads_input=*/true);
  }
};

struct DeletedCommand {
  PlaceWords places;
  undelete::Selector selector;
  std::string since;
  std::string until;
  bool only_lists = false;
  bool older = false;
  bool is_diverged = false;
  std::string version;
  std::string etcd_prefix;
  std::string encryption;
  std::optional<std::string> prefix;
  std::string folder;
  bool show_value = false;
  bool show_secrets = false;
  const CLI::App* parsed = nullptr;
  std::shared_ptr<backup::UnpackCache> unpacked = session::NewUnpackCache();

  // Set by Prepare.
  session::BackupOptions backup;
  std::string repeated;

  void Declare(CLI::App& app) {
    parsed = &app;
    places.Declare(app);
    // The positional arguments are object names here, so declare --data-dir as a flag only.
    app.remove_option(app.get_option("--data-dir"));
    Group(app, "Target");
    app.add_option("--data-dir", places.directories, "etcd's data directory, or a snapshot file")
        ->allow_extra_args(false)
        ->type_name("DIR");
    app.add_option("--etcd-prefix", etcd_prefix,
                   "the API server's --etcd-prefix; default: detected")
        ->type_name("PREFIX");
    Group(app, "Selection");
    app.add_option("NAME", selector.names,
                   "a namespace, a CRD, or an object such as vault/db; a CRD is named like "
                   "widgets.example.com");
    const std::array filters = {
        app.add_option("--incident", selector.incidents,
                       "select an incident (a group of deletions) by its number in the list")
            ->allow_extra_args(false)
            ->type_name("NUMBER"),
        app.add_option("--kind", selector.kinds, "select only these kinds, such as secret,pvc")
            ->allow_extra_args(false)
            ->delimiter(',')
            ->type_name("KIND"),
        app.add_option("--since", since,
                       "select what was deleted since this time; for example 10m, 14:05 or "
                       "2026-12-26T14:05Z")
            ->type_name("TIME"),
        app.add_option("--until", until, "select what was deleted up to this time")
            ->type_name("TIME"),
        app.add_flag("--all", selector.all,
                     "select all incidents (groups of deletions), not only the latest")};
    app.add_flag("--list", only_lists, "list the selected objects instead of printing manifests");
    places.Add(app, session::Option::kBackupPlace);
    CLI::Option* const from = app.get_option("--from");
    from->description(
        "a backup, or old data that was given up; a snapshot file, backup directory or object "
        "store as for apply, or a data directory such as member.before-restore");
    Group(app, "Selection");
    app.add_flag("--diverged", is_diverged,
                 "list what the snapshot of --from has and this cluster lacks, instead of the "
                 "deletions; default: if the two are proven to have diverged")
        ->needs(from);
    app.add_flag(
        "--older", older,
        "list the earlier versions of an object; also restore values that may not be the latest");
    app.add_option("--at", version, "print this version of the object; --older lists the versions")
        ->type_name("VERSION");
    app.add_option("--encryption-config", encryption,
                   "the API server's EncryptionConfiguration; default: the file named in the API "
                   "server's manifest")
        ->type_name("FILE");
    app.add_flag("--show-secrets", show_secrets, "print Secrets even if the output is a terminal");
    Group(app, "Without Kubernetes");
    auto* const keys =
        app.add_option("--prefix", prefix, "list deleted etcd keys that start with this prefix")
            ->type_name("KEY");
    for (CLI::Option* const filter : filters) filter->excludes(keys);
    auto* const value =
        app.add_flag("--value", show_value, "print the raw value; exactly one key must match")
            ->needs(keys);
    app.add_option(
           "--to", folder,
           "write each value to a file in this directory, and print the commands that restore them")
        ->needs(keys)
        ->excludes(value)
        ->type_name("DIR");
    // The short help must fit on a screen. The command prints most of these when they are needed.
    for (const char* const name : {"--etcd-prefix", "--until", "--all", "--at", "--diverged",
                                   "--encryption-config", "--show-secrets", "--value", "--to"}) {
      CLI::Option* const option = app.get_option(name);
      option->group(std::string(kForExperts) + option->get_group());
    }
  }

  int Run(const Typed&) const {
    GuardSecrets();
    StepBack(/*is_waiting=*/true);
    DeletedCommand run = *this;
    if (const Status prepared = run.Prepare(); !prepared) return Show(prepared, {}, {});
    if (!version.empty()) return run.PrintVersion();
    return prefix ? run.RunKeys() : run.RunObjects();
  }

 private:
  Status Prepare() {
    backup = std::exchange(places.request.change.source, {}).backup();
    const auto [named, end] = std::ranges::stable_partition(selector.names, std::not_fn(IsPlace));
    places.directories.insert(places.directories.end(), named, end);
    selector.names.erase(named, end);
    repeated = RepeatedCommand();
    if (places.directories.empty() && places.disks.empty()) ChooseDirectory();
    if (!since.empty()) {
      ASSIGN_OR_RETURN(const auto period, undelete::ParseTimeOption(since, std::time(nullptr)));
      selector.since = period.first;
    }
    if (!until.empty()) {
      ASSIGN_OR_RETURN(const auto period, undelete::ParseTimeOption(until, std::time(nullptr)));
      selector.until = period.second;
    }
    if (!version.empty() && (places.json || (!prefix && selector.names.size() != 1))) {
      return Fail(ErrorKind::kUsage, "not-one-key",
                  "--at requires the name of exactly one object, and cannot be used with --json",
                  fmt::format("list an object's versions with `{} NAMESPACE/NAME --older`",
                              RepeatedCommand()));
    }
    return {};
  }

  void ChooseDirectory() {
    std::error_code error;
    std::vector<std::string> found = live::DirectoriesWithData();
    // On a machine without an etcd, the snapshot is all there is.
    if (found.empty() && !is_diverged && fs::is_regular_file(backup.from, error))
      found = {std::exchange(backup.from, "")};
    std::erase_if(found, [&](const std::string& it) {
      return fs::equivalent(it, backup.from, error) ||
             fs::equivalent(it + "/member", backup.from, error);
    });
    if (found.size() == 1) places.directories = std::move(found);
  }

  std::string RepeatedCommand() const {
    std::string text = "etcd-rescue deleted";
    for (const std::string& directory : places.directories)
      text += " --data-dir " + ShellWord(directory);
    if (!backup.from.empty()) text += " --from " + ShellWord(backup.from);
    for (const CLI::Option* const option : parsed->get_options()) {
      if (compat::Contains(kSelectionOptions, option->get_name())) continue;
      for (const std::string& value : option->results()) {
        text += " " + option->get_name() +
                (option->get_items_expected_max() == 0 ? "" : " " + ShellWord(value));
      }
    }
    return text;
  }

  // Reads a snapshot file, a disk, or a data directory whose etcd may be running.
  Status Read(const std::function<Status(const OpenedData&)>& read) const {
    const auto read_with_other = [&](OpenedData data) -> Status {
      undelete::OtherSource other;
      RETURN_IF_ERROR(other.Open(backup, is_diverged || version == undelete::kVersionOfCopy,
                                 data.target, data.source, unpacked));
      // Later writes can erase the proof that a snapshot has diverged, and --all would then select the cluster's own deletions.
      std::error_code error;
      if (data.source.diverged != nullptr && !fs::is_directory(backup.from, error))
        data.command += " --diverged";
      if (other.has_unexplained_keys()) {
        data.notes.push_back(
            fmt::format("the snapshot has keys that this cluster lacks. If a restore or a rescue "
                        "gave them up, run: {} --diverged",
                        repeated));
      }
      RETURN_IF_ERROR(read(data));
      return other.Close();
    };
    if (!OnlyFile(places).empty()) {
      return session::LookAtFile(OnlyFile(places), [&](const ReadableFile& file) {
        return read_with_other(
            {{*undelete::ViewOfSnapshot(file), /*has_wal=*/false}, nullptr, repeated});
      });
    }
    Console talk(STDERR_FILENO);
    StageLines lines(talk, /*brief=*/true, !places.progress.empty());
    return Looking{lines}.Beside(places, [&](const datadir::Target& target) -> Result<std::string> {
      RETURN_IF_ERROR(read_with_other({{*target.data, /*has_wal=*/true}, &target, repeated}));
      return std::string("read");
    });
  }

  Status ReadCluster(
      const std::function<Status(const OpenedData&, const undelete::DeletedObjects&)>& read) const {
    return Read([&](const OpenedData& data) -> Status {
      ASSIGN_OR_RETURN(const auto keys,
                       undelete::ReadStorageKeys(
                           data.target == nullptr ? nullptr : data.target->volume, encryption));
      ASSIGN_OR_RETURN(const auto cluster,
                       undelete::DeletedObjects::Find(data.source, keys, etcd_prefix));
      return read(data, *cluster);
    });
  }

  Result<std::unique_ptr<undelete::KeyVersions>> FindVersions(
      const undelete::DeletedObjects& cluster) const {
    return undelete::KeyVersions::Find(cluster.source(), [&](std::string_view key) {
      return std::ranges::any_of(selector.names, [&](const std::string& name) {
        const auto parts =
            key.ends_with(name) ? kubernetes::ParseKey(key, cluster.prefix()) : std::nullopt;
        return parts && parts->Place() == name && undelete::MatchesKinds(*parts, selector.kinds);
      });
    });
  }

  Result<std::unique_ptr<undelete::KeyVersions>> FindKeyVersions(const OpenedData& data) const {
    return undelete::KeyVersions::Find(data.source,
                                       [&](std::string_view key) { return key == *prefix; });
  }

  bool HidesSecrets() const { return ::isatty(STDOUT_FILENO) == 1 && !show_secrets; }

  int Show(const Status& status, const report::TextLines& lines,
           const nlohmann::json& result) const {
    return Finish(status, /*has_written=*/false, [&](Console& out) {
      if (places.json) {
        nlohmann::json document = report::FrameJson("deleted", status);
        if (status) document["deleted"] = result;
        out.Document(JsonText(document));
      } else if (status) {
        out.Lines(lines);
      }
    });
  }

  int RunObjects() const {
    const bool lists = selector.empty() || only_lists || places.json;
    undelete::RestorePlan plan;
    std::string command;
    std::string etcdctl;
    bool has_only_plain_keys = false;
    std::vector<undelete::VersionList> versions;
    const Status status =
        ReadCluster([&](const OpenedData& data, const undelete::DeletedObjects& cluster) -> Status {
          command = data.command;
          etcdctl = data.Etcdctl();
          has_only_plain_keys = cluster.has_only_plain_differences();
          ASSIGN_OR_RETURN(
              plan, undelete::PlanRestore(cluster, {selector, older, !lists, command, etcdctl}));
          std::ranges::copy(data.notes, std::back_inserter(plan.missing.notes));
          const auto is_namespaced = [](const std::string& name) { return name.contains('/'); };
          const bool may_name_object = plan.matches_nothing || !plan.missing.recreated.empty() ||
                                       !selector.kinds.empty() ||
                                       std::ranges::any_of(selector.names, is_namespaced);
          if (older && !selector.names.empty() && may_name_object) {
            ASSIGN_OR_RETURN(const auto found, FindVersions(cluster));
            versions = found->List(&cluster);
          }
          return plan.matches_nothing && versions.empty() ? NothingMatches(plan.missing) : Status();
        });
    if (status && has_only_plain_keys && selector.empty() && etcd_prefix.empty()) {
      DeletedCommand all_keys = *this;
      all_keys.prefix = "";
      return all_keys.RunKeys();
    }
    // Next to documents, a list of versions is worth its space only if there is a choice.
    if (!plan.matches_nothing) {
      std::erase_if(versions, [](const auto& list) { return list.versions.size() < 2; });
    }
    const report::TextLines version_lines =
        undelete::ToText(versions, command, !OnlyFile(places).empty(), places.verbose, etcdctl);
    const bool has_only_versions = !versions.empty() && plan.missing.objects.empty();
    if (status && !lists && !has_only_versions) return PrintDocuments(plan, version_lines);
    report::TextLines lines =
        has_only_versions
            ? report::TextLines()
            : undelete::ListObjects(
                  plan, selector.empty(),
                  {command, older, places.verbose || (only_lists && !selector.empty())});
    lines.insert(lines.end(), version_lines.begin(), version_lines.end());
    nlohmann::json result = places.json ? undelete::ToJson(plan.missing) : nlohmann::json();
    if (older) result["versions"] = undelete::ToJson(versions);
    return Show(status, lines, result);
  }

  Status NothingMatches(const undelete::Missing& missing) const {
    const std::string names = Printable(fmt::format("{}", fmt::join(selector.names, " ")));
    if (!missing.scope.copy.empty()) {
      return Fail(
          ErrorKind::kUsage, "nothing-deleted",
          fmt::format("no object that differs in {} matches {}", Printable(missing.scope.copy, 400),
                      names.empty() ? "this selection" : names),
          missing.gaps.empty() ? "omit the selection to list all differences"
                               : missing.gaps.front());
    }
    return Fail(
        ErrorKind::kUsage, "nothing-deleted",
        fmt::format("no deleted object under {} matches {}", Printable(missing.scope.prefix),
                    names.empty() ? "this selection" : names),
        !missing.gaps.empty()
            ? missing.gaps.front()
            : "run `" + RepeatedCommand() +
                  "` to list the known deletions; add --from to search a "
                  "snapshot too, or --older to list the earlier versions of an existing object");
  }

  // Standard output has only the documents for kubectl. Everything else goes to standard error.
  int PrintDocuments(const undelete::RestorePlan& plan, const report::TextLines& versions) const {
    return Finish({}, /*has_written=*/false, [&](Console& out) {
      Console talk(STDERR_FILENO);
      WriteDocuments(plan.documents, out);
      if (!plan.waiting.empty() && !plan.documents.empty()) {
        talk.Line(fmt::format("Repeat this command for {}: {}",
                              Plural(plan.waiting.size(), "# more object", "# more objects"),
                              plan.waiting.front()));
      }
      if (plan.missing.proves_nothing_missing()) talk.Line(undelete::NothingMissing(plan.missing));
      undelete::Missing rest = plan.missing;
      std::erase_if(rest.objects, [&](const undelete::MissingObject& it) {
        return it.state == undelete::ObjectState::kLast ||
               (older && it.state == undelete::ObjectState::kOlder);
      });
      report::TextLines lines = undelete::ToText(rest, places.verbose);
      undelete::ListCommands(lines, "then", rest.then, /*verbose=*/true);
      undelete::ListCommands(lines, "overwrite", plan.replacements, places.verbose);
      talk.Lines(lines);
      talk.Lines(versions);
    });
  }

  void WriteDocuments(std::span<const undelete::Document> documents, Console& out) const {
    std::size_t hidden = 0;
    for (const undelete::Document& document : documents) {
      if (document.kind == "Secret" && HidesSecrets()) {
        ++hidden;
      } else {
        out.Document(document.text);
      }
    }
    if (hidden == 0) return;
    Console(STDERR_FILENO)
        .Line(fmt::format(
            "{} not printed to the terminal. Redirect the output, or add --show-secrets.",
            Plural(hidden, "# Secret was", "# Secrets were")));
  }

  int PrintValue(std::string_view key, ByteView value) const {
    return Finish({}, /*has_written=*/false, [&](Console& out) {
      if (!HidesSecrets() || !undelete::IsStoredSecret(key, value)) return out.Raw(AsText(value));
      Console(STDERR_FILENO)
          .Line(
              "The Secret was not printed to the terminal. Redirect the output, or add "
              "--show-secrets.");
    });
  }

  int PrintVersion() const {
    if (prefix) {
      Bytes value;
      const Status status = Read([&](const OpenedData& data) -> Status {
        ASSIGN_OR_RETURN(const auto found, FindKeyVersions(data));
        ASSIGN_OR_RETURN(auto stored, found->ReadStored(version));
        value = std::move(stored.second);
        return {};
      });
      return status ? PrintValue(*prefix, value) : Finish(status);
    }
    std::vector<undelete::Document> documents;
    const Status status =
        ReadCluster([&](const OpenedData&, const undelete::DeletedObjects& cluster) -> Status {
          ASSIGN_OR_RETURN(const auto found, FindVersions(cluster));
          ASSIGN_OR_RETURN(auto document, found->MakeDocument(cluster, version));
          documents = {std::move(document)};
          return {};
        });
    return Finish(status, /*has_written=*/false,
                  [&](Console& out) { WriteDocuments(documents, out); });
  }

  Result<std::unique_ptr<RealFileSystem>> OpenFolder() const {
    std::error_code error;
    if (fs::create_directories(folder, error)) fs::permissions(folder, fs::perms::owner_all, error);
    if (error) return FailErrno("create", folder, error.value());
    RETURN_IF_ERROR(SyncParentOf(folder));
    return RealFileSystem::OpenRoot(folder);
  }

  std::string PutCommand(const OpenedData& data, const undelete::MissingObject& key,
                         const std::string& file, bool is_empty) const {
    if (!CanBeArgument(key.key)) {
      return fmt::format(
          "# etcdctl cannot write the key {}, which has a zero byte; its value is in {}",
          Escaped(key.key), Escaped((fs::path(folder) / file).string()));
    }
    // etcdctl rejects empty input.
    return fmt::format(
        "{} put -- {} {}{}", data.Etcdctl(), ShellWord(key.key),
        is_empty ? "''" : "< " + ShellWord((fs::path(folder) / file).string()),
        key.had_lease ? "  # this key had a lease; the restored key will not expire" : "");
  }

  int RunKeys() const {
    undelete::Missing missing;
    std::string command;
    std::string etcdctl;
    std::map<std::string, Bytes> values;
    std::vector<std::string> commands;
    std::size_t without_command = 0;
    nlohmann::json written = nlohmann::json::array();
    std::vector<undelete::VersionList> versions;
    const Status status = Read([&](const OpenedData& data) -> Status {
      commands.clear();  // the read may be repeated
      written.clear();
      without_command = 0;
      std::unique_ptr<RealFileSystem> directory;
      std::optional<undelete::ValueFiles> files;
      if (!folder.empty()) {
        ASSIGN_OR_RETURN(directory, OpenFolder());
        files.emplace(*directory);
      }
      const auto take = [&](const undelete::MissingObject& key, ByteView value) -> Status {
        if (key.state == undelete::ObjectState::kOlder && !older) return {};
        if (show_value) values[key.key] = ToBytes(value);
        if (!files) return {};
        ASSIGN_OR_RETURN(const std::string file, files->Write(value));
        if (!CanBeArgument(key.key)) ++without_command;
        commands.push_back(PutCommand(data, key, file, value.empty()));
        written.push_back({{"key", key.key},
                           {"path", (fs::path(folder) / file).string()},
                           {"command", commands.back()}});
        return {};
      };
      ASSIGN_OR_RETURN(missing, undelete::FindMissingKeys(data.source, *prefix, take));
      if (directory) RETURN_IF_ERROR(directory->SyncDirectory(""));
      command = data.command;
      etcdctl = data.Etcdctl();
      std::ranges::copy(data.notes, std::back_inserter(missing.notes));
      // A key that is named in full wins over the keys that begin with it.
      if (values.contains(*prefix)) values = {{*prefix, values[*prefix]}};
      if (older && !show_value && !files) {
        ASSIGN_OR_RETURN(const auto found, FindKeyVersions(data));
        versions = found->List(nullptr);
      }
      if (!show_value || values.size() == 1) return {};
      return Fail(ErrorKind::kUsage, "not-one-key",
                  fmt::format("--value requires exactly one key, but {} with {}",
                              Plural(values.size(), "# deleted key starts", "# deleted keys start"),
                              Printable(*prefix)),
                  "give the full key with --prefix, or write all values with --to DIR; to list the "
                  "versions of an existing key, use --older without --value");
    });
    if (status && show_value) return PrintValue(values.begin()->first, values.begin()->second);
    if (status && !commands.empty() && !places.json) {
      return Finish({}, /*has_written=*/true, [&](Console& out) {
        for (const std::string& command : commands) out.Line(AsCommand(command));
        if (without_command == 0) return;
        Console(STDERR_FILENO)
            .Line(fmt::format("warning: {} a zero byte, which etcdctl cannot take; use another "
                              "client with the saved value",
                              Plural(without_command, "# key has", "# keys have")));
      });
    }
    report::TextLines lines =
        versions.empty()
            ? undelete::ListKeys(missing, folder.empty(), {command, older, places.verbose})
            : undelete::ToText(versions, command, !OnlyFile(places).empty(), places.verbose,
                               etcdctl);
    nlohmann::json result = places.json ? undelete::ToJson(missing) : nlohmann::json();
    if (!folder.empty()) result["files"] = std::move(written);
    if (older) result["versions"] = undelete::ToJson(versions);
    return Show(status, lines, result);
  }
};

}  // namespace

const Command kDeletedCommand = {.name = "deleted",
                                 .help = "restore deleted or overwritten Kubernetes objects",
                                 .examples = R"(
  etcd-rescue deleted
  etcd-rescue deleted shop widgets.example.com | kubectl create -f -
  etcd-rescue deleted --kind clusterrolebinding --since 10m | kubectl create -f -
  etcd-rescue deleted vault/db --from snapshot.db | kubectl create -f -
  etcd-rescue deleted vault/db --older
etcd may be running. This command does not change etcd: it prints manifests for kubectl.)",
                                 .declare = Own<DeletedCommand>};

}  // namespace rescue::cli
