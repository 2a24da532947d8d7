// Checks whether kubelet is holding back this node's kube-apiserver.
//
// Without etcd, kube-apiserver exits 20 seconds after each start, and kubelet doubles the pause
// before the next one, up to five minutes (CrashLoopBackOff). Restarting kubelet resets that pause
// and leaves running containers alone. Only processes and files are examined, not the API itself.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

enum class ApiServer {
  kNone,      // it is not a static pod of this node
  kBackOff,   // its manifest is in place, and no process runs
  kStarting,  // it started so recently that it may still exit for lack of etcd
  kRunning,
};

ApiServer FindApiServer(const datadir::Target& target);

// Returns the step that ends the back-off. There is none for kNone and kRunning.
Steps BackOffStep(ApiServer state);

}  // namespace rescue::live
