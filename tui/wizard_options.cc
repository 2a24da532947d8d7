// What the machine says to the wizard beside the command line.
#include <unistd.h>

#include <cstdlib>

#include "rescue/common/base/rescue_image.h"
#include "rescue/unlock/secret/supply.h"
#include "rescue/unlock/secret/tpm_places.h"
#include "tui/wizard.h"

namespace rescue::tui {
namespace {

constexpr const char* kInterfaceWord = "etcd-rescue.ui";

}  // namespace

void CompleteFromMachine(WizardOptions& options) {
  const std::string credentials = secret::DefaultSources().credentials;
  if (!credentials.empty()) {
    const std::string secret = credentials + "/" + secret::kSecretCredential;
    if (::access(secret.c_str(), R_OK) == 0) options.setup.credential = secret;
  }
  if (options.interface == WizardOptions::Interface::kAuto) {
    const std::string ui = host::AskedAtBoot(kInterfaceWord);
    if (ui == "line") options.interface = WizardOptions::Interface::kLines;
    if (ui == "screen") options.interface = WizardOptions::Interface::kScreen;
  }
  Setup& setup = options.setup;
  setup.has_secret_file = ::access(setup.secret_file.c_str(), R_OK) == 0;
  setup.key = secret::OneTimeKey();
  if (setup.appliance) {
    setup.tpm = ::access("/dev/tpmrm0", R_OK | W_OK) == 0;
    setup.secure_boot = !kIsOneFile && secret::SecureBootIsOn();
    setup.report_path = "etcd-rescue-report";
  } else if (setup.report_path.empty()) {
    const char* home = std::getenv("HOME");
    setup.report_path = std::string(home == nullptr ? "/run" : home) + "/etcd-rescue-report";
  }
}

}  // namespace rescue::tui
