#include "rescue/programs/toolbox/etcdbrctl_options.h"

#include <filesystem>

#include "rescue/advice/node/flags.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/repair/backups/known_members.h"

namespace rescue::cli {
namespace {

struct StorageProvider {
  std::string_view name;
  std::string_view scheme;  // empty for a directory
};
constexpr StorageProvider kStorageProviders[] = {{"Local", ""}, {"S3", "s3"},       {"ABS", "abs"},
                                                 {"GCS", "gs"}, {"Swift", "swift"}, {"OSS", "oss"},
                                                 {"ECS", "s3"}, {"OCS", "s3"}};

constexpr std::string_view kNoEmbeddedEtcd = "a restore runs no embedded etcd";
constexpr std::string_view kNoTemporaryFiles = "backups are read without temporary files";
constexpr std::string_view kNoUploads = "nothing is uploaded";
constexpr std::string_view kNoConnection = "this command does not connect to the local etcd";

// The user name and password are left out, because secrets must not be given as arguments.
constexpr std::pair<std::string_view, std::string_view> kUnneededOptions[] = {
    {"--embedded-etcd-quota-bytes", kNoEmbeddedEtcd},
    {"--auto-compaction-mode", kNoEmbeddedEtcd},
    {"--auto-compaction-retention", kNoEmbeddedEtcd},
    {"--max-call-send-message-size", kNoEmbeddedEtcd},
    {"--max-request-bytes", kNoEmbeddedEtcd},
    {"--max-txn-ops", kNoEmbeddedEtcd},
    {"--snapstore-temp-directory", kNoTemporaryFiles},
    {"--restoration-temp-snapshots-dir", kNoTemporaryFiles},
    {"--max-fetchers", kNoTemporaryFiles},
    {"--max-parallel-chunk-uploads", kNoUploads},
    {"--min-chunk-size", kNoUploads},
    {"--endpoints", kNoConnection},
    {"--service-endpoints", kNoConnection},
    {"--cacert", kNoConnection},
    {"--cert", kNoConnection},
    {"--key", kNoConnection},
    {"--insecure-transport", kNoConnection},
    {"--insecure-skip-tls-verify", kNoConnection},
    {"--etcd-connection-timeout", kNoConnection},
    {"--etcd-snapshot-timeout", kNoConnection},
    {"--etcd-defrag-timeout", kNoConnection}};

std::string EtcdbrctlVariable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Joins paths as Go does, for which a leading slash does not restart the path.
std::string JoinStorePath(std::string_view first, std::string_view second) {
  std::string path =
      std::filesystem::path(fmt::format("{}/{}", first, second)).lexically_normal().string();
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

// etcdbrctl looks below $HOME. Its image has another home than ours, and the pod mounts the store there.
std::string FindLocalContainer(const std::string& container) {
  std::vector<std::string> candidates = {JoinStorePath(EtcdbrctlVariable("HOME"), container),
                                         JoinStorePath("/home/nonroot", container)};
  if (container.starts_with('/')) candidates.push_back(container);
  const auto found = std::ranges::find_if(candidates, [](const std::string& path) {
    std::error_code error;
    return std::filesystem::exists(path, error) || error;
  });
  return found == candidates.end() ? candidates.front() : *found;
}

}  // namespace

void EtcdbrctlOptions::Declare(CLI::App& command, PlaceWords& places) {
  command_ = &command;
  Group(command, "Options of etcdbrctl", /*for_experts=*/true);
  // Gardener's chart passes options with an empty value, as in --store-endpoint-override=.
  const auto add = [&](const char* name, std::string& value, const char* type, const char* help) {
    return command.add_option(name, value, help)->type_name(type)->expected(0, 1);
  };
  CLI::Option* const provider =
      add("--storage-provider", provider_, "PROVIDER",
          "instead of --from: Local, S3, ABS, GCS, Swift, OSS, ECS or OCS. As in etcdbrctl, the "
          "validation is then full by default, and --owner defaults to $POD_NAMESPACE")
          ->excludes("--from");
  add("--store-container", container_, "CONTAINER",
      "the bucket, or for Local a directory below $HOME; default: $STORAGE_CONTAINER")
      ->needs(provider);
  add("--store-prefix", prefix_, "PREFIX", "the path in the container that has v1/ or v2/")
      ->needs(provider);
  add("--store-endpoint-override", endpoint_, "URL", "the same as --store-endpoint")
      ->excludes("--store-endpoint");
  add("--initial-cluster", initial_cluster_, "MEMBERS",
      "the cluster's members, as NAME=URL,...; an empty member is restored only if it is the only "
      "one");
  command.add_option("--initial-advertise-peer-urls", peer_urls_, "the same as --peer-url")
      ->type_name("URL")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->excludes("--peer-url");
  command.add_flag("--skip-hash-check", skips_hash_check_, "the same as --accept-hash-mismatch");
  command
      .add_option_function<std::string>(
          "-d", [&places](const std::string& path) { places.directories.push_back(path); },
          "the same as --data-dir")
      ->type_name("DIR");
  for (const auto& [name, why] : kUnneededOptions) {
    command.add_option(std::string(name))
        ->description(fmt::format("not needed: {}", why))
        ->type_name("VALUE")
        ->expected(0, 1)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  }
}

std::vector<std::string> EtcdbrctlOptions::Notes() const {
  std::vector<std::string> notes;
  for (const auto& [name, why] : kUnneededOptions) {
    if (command_->count(std::string(name)) == 0) continue;
    notes.push_back(fmt::format("note: {} is not needed, and is ignored: {}", name, why));
  }
  return notes;
}

Result<std::string> EtcdbrctlOptions::LocateStore(unattended::InitializeRequest& wanted) const {
  const auto* const provider = std::ranges::find_if(kStorageProviders, [&](const auto& known) {
    return LowerCase(std::string(known.name)) == LowerCase(provider_);
  });
  if (provider == std::end(kStorageProviders)) {
    return Fail(ErrorKind::kUsage, "bad-store",
                fmt::format("unknown storage provider {}", Printable(provider_, 40)),
                "use Local, S3, ABS, GCS, Swift, OSS, ECS or OCS");
  }
  const std::string container =
      container_.empty() ? EtcdbrctlVariable("STORAGE_CONTAINER") : container_;
  if (provider->scheme.empty()) {
    std::string path =
        JoinStorePath(FindLocalContainer(container.empty() ? "default.bkp" : container), prefix_);
    std::error_code error;
    wanted.lacks_local_store = !std::filesystem::exists(path, error) && !error;
    return path;
  }
  if (container.empty()) {
    return Fail(ErrorKind::kUsage, "bad-store",
                fmt::format("the storage provider {} needs a container", provider->name),
                "specify the bucket with --store-container, or set STORAGE_CONTAINER");
  }
  return fmt::format("{}://{}", provider->scheme, JoinStorePath(container, prefix_));
}

Status EtcdbrctlOptions::TranslateMembers(etcd::PlanOptions& member,
                                          unattended::InitializeRequest& wanted) const {
  if (!peer_urls_.empty()) member.peer_urls = peer_urls_;
  if (initial_cluster_.empty()) return {};
  auto members = node::ParseInitialCluster(node::SplitList(initial_cluster_));
  if (const auto bad = std::ranges::find(members, "", &raftlog::Member::name);
      bad != members.end()) {
    return Fail(ErrorKind::kUsage, "bad-peer-url",
                fmt::format("invalid entry {} in --initial-cluster",
                            Printable(bad->peer_urls.front(), 200)),
                "specify each member as NAME=URL");
  }
  if (const auto own = session::FindOwnMember(members, {member.name, member.peer_urls})) {
    if (member.name.empty()) member.name = own->name;
    if (member.peer_urls.empty()) member.peer_urls = own->peer_urls;
    std::erase(members, *own);
  }
  wanted.configured_others = std::move(members);
  return {};
}

Status EtcdbrctlOptions::Translate(session::ChangeRequest& change,
                                   unattended::InitializeRequest& wanted) const {
  session::Source& source = change.source;
  if (has_provider()) {
    ASSIGN_OR_RETURN(std::string store, LocateStore(wanted));
    source.SetName(std::move(store));
    if (wanted.owner.empty()) wanted.owner = EtcdbrctlVariable("POD_NAMESPACE");
  }
  if (!endpoint_.empty()) source.store().endpoint = endpoint_;
  if (skips_hash_check_) source.content().accept_hash_mismatch = true;
  return TranslateMembers(change.options, wanted);
}

}  // namespace rescue::cli
