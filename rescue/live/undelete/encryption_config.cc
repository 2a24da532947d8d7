#include "rescue/live/undelete/encryption_config.h"

#include "rescue/common/base/linked_files.h"
#include "rescue/live/local/process.h"
#include "rescue/live/local/running_etcds.h"

namespace rescue::undelete {
namespace {

constexpr const char* kFlag = "encryption-provider-config";
constexpr const char* kNameTheFile =
    "specify the file that the API server uses as --encryption-provider-config";
// Kubeadm's and most others'; RKE2's.
constexpr std::string_view kPods[] = {
    "etc/kubernetes/manifests/kube-apiserver.yaml",
    "var/lib/rancher/rke2/agent/pod-manifests/kube-apiserver.yaml"};
// K3s has its API server inside of itself.
constexpr std::string_view kConfigurations[] = {
    "var/lib/rancher/k3s/server/cred/encryption-config.json",
    "var/lib/rancher/rke2/server/cred/encryption-config.json"};

std::optional<std::string> NamedBy(const node::Manifest& server) {
  const node::Variables flags = node::ParseFlags(server.flags);
  const auto named = flags.find(kFlag);
  return named == flags.end() ? std::nullopt : std::optional(named->second);
}

Result<Bytes> ReadHere(const std::string& path) {
  ASSIGN_OR_RETURN(auto text, ReadSmallFile(path, kMiB));
  if (text) return *std::move(text);
  return Fail(ErrorKind::kUsage, "not-found", fmt::format("cannot open {}: file not found", path),
              kNameTheFile);
}

}  // namespace

Result<kubernetes::StorageKeys> ReadStorageKeys(const RealFileSystem* volume,
                                                const std::string& path) {
  kubernetes::StorageKeys keys;
  if (!path.empty()) {
    ASSIGN_OR_RETURN(const Bytes text, ReadHere(path));
    Status added = keys.Add(text);
    if (added) return keys;
    added.error().hint = kNameTheFile;
    return Fail(std::move(added.error().Within("read " + path)));
  }
  // What another one lacks, the next may have; what cannot be opened is said of each object.
  const auto add = [&](const Result<Bytes>& text) {
    if (!text) return keys.NoteUnread(text.error().message);
    if (const Status added = keys.Add(*text); !added)
      keys.NoteUnread("read the configuration: " + added.error().message);
  };
  if (volume == nullptr) {
    for (const pid_t process : host::ProcessesNamed("kube-apiserver")) {
      // A missing flag proves nothing: OpenShift names the file in its own configuration.
      const auto named = NamedBy(node::ArgumentsOf(process));
      if (named) add(ReadHere(node::SeenBy(process, *named)));
    }
  }
  const auto files = volume == nullptr ? MachineFiles() : VolumeFiles(*volume);
  for (const std::string_view pod : kPods) {
    const auto manifest = node::ReadManifest(*files, pod, node::ManifestForm::kApiServer, pod);
    const auto named = manifest ? NamedBy(*manifest) : std::nullopt;
    if (manifest && !named) keys.NoteServer();
    const auto on_host = named ? node::HostPath(*manifest, *named) : std::nullopt;
    if (on_host) add(ReadWhole(*files, on_host->substr(1), kMiB));
  }
  for (const std::string_view file : kConfigurations) {
    if (const auto text = ReadWhole(*files, file, kMiB); text || !IsNotFound(text.error()))
      add(text);
  }
  return keys;
}

}  // namespace rescue::undelete
