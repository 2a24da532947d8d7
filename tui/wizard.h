// The wizard as a program: consoles, engine and model in one loop that never waits for any of them.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/rpc/service.h"
#include "tui/model.h"

namespace rescue::tui {

struct WizardOptions {
  Setup setup;
  enum class Interface { kAuto, kScreen, kLines };
  Interface interface = Interface::kAuto;
  // Terminals to use ("/dev/ttyS0"); none: the one that the program was started on. With several,
  // the first key takes the wizard, and the others watch.
  std::vector<std::string> consoles;
  bool mono = false;
  std::string journal_directory;            // empty: beside the data directory
  const session::LiveNode* live = nullptr;  // without it, the wizard works only on disks
  // If it is set, a JSON-RPC client can take a serial console until someone has pressed a key.
  std::optional<rpc::Hooks> rpc;
};

// What the machine says beside the command line: the credentials etcd-rescue.master-secret and
// etcd-rescue.ui, the kernel option etcd-rescue.ui=line, and where a report would be saved.
void CompleteFromMachine(WizardOptions& options);

// Until the operator leaves. The exit code (ErrorKind, rescue/common/base/base.h).
int RunWizard(const WizardOptions& options);

}  // namespace rescue::tui
