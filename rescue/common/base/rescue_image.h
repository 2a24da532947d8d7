// The rescue image: whether the program runs in it, what whoever started it has said, and its end.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::host {

// What os-release(5) says about the image that the program runs in.
bool IsAppliance(const std::string& os_release = "/etc/os-release");

// What every screen and every job says about the image: "" for the appliance and for other
// machines; for the appliance's debug variant a few words that nobody should overlook.
std::string ImageMark(const std::string& os_release = "/etc/os-release");

// The first word of systemd's credential `name`, else of NAME=WORD on the kernel's command line; ""
// without both.
std::string AskedAtBoot(const std::string& name);

// What the machine does when all is done.
enum class AtEnd { kWait, kPowerOff, kReboot };
std::string_view Name(AtEnd at_end);
// Asks PID 1 for it, as systemctl would. kWait: nothing.
Status CarryOut(AtEnd at_end);

}  // namespace rescue::host
