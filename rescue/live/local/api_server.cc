#include "rescue/live/local/api_server.h"

#include "rescue/common/base/linked_files.h"
#include "rescue/live/local/process.h"

namespace rescue::live {
namespace {

constexpr std::string_view kApiServerProgram = "kube-apiserver";
// It gives up on etcd after 20 seconds, and needs up to 45 seconds to get that far on a slow node.
constexpr std::chrono::seconds kToReachEtcd{90};

}  // namespace

ApiServer FindApiServer(const datadir::Target& target) {
  const node::Node& host = target.places.host;
  if (target.is_copy() || !node::IsStaticPod(*host.kind)) return ApiServer::kNone;
  const auto manifests = MachineFiles()->List(ParentPath(host.manifest.value).substr(1));
  const auto is_api_server = [](const DirectoryEntry& entry) {
    return entry.name.starts_with(kApiServerProgram);
  };
  if (!manifests || std::ranges::none_of(*manifests, is_api_server)) return ApiServer::kNone;
  ApiServer state = ApiServer::kBackOff;
  for (const pid_t process : host::ProcessesNamed(kApiServerProgram)) {
    const auto age = host::AgeOf(process);
    if (age)
      state = std::max(state, *age < kToReachEtcd ? ApiServer::kStarting : ApiServer::kRunning);
  }
  return state;
}

Steps BackOffStep(ApiServer state) {
  if (state != ApiServer::kBackOff && state != ApiServer::kStarting) return {};
  return {
      {.sentence = fmt::format(
           "{} kubelet keeps the pod in CrashLoopBackOff for up to 5 minutes. Reset the back-off",
           state == ApiServer::kBackOff ? "kube-apiserver is not running:"
                                        : "if kube-apiserver exits because etcd is unavailable,"),
       .command = "systemctl restart kubelet",
       .place = StepPlace::Here()}};
}

}  // namespace rescue::live
