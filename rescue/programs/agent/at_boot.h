// What only the appliance does: there is no systemd-logind in the image to watch the power button,
// and a job may lie on the ESP beside the image. On any other machine these commands refuse.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::agent {

// Whether an open input device (struct input_event, linux/input.h) has reported that a power key
// went down; reads what there is. Errors: the device is gone.
Result<bool> TookPowerKey(int device);

// Errors: kRefused "not-the-appliance" unless this os-release says IMAGE_ID=etcd-rescue.
Status CheckIsAppliance(const std::string& os_release = "/etc/os-release");

// Ends with the power-off.
Status WatchPowerButton();
// As systemctl would: powers off at once (kernel.poweroff_cmd: Hyper-V, Xen).
Status PowerOff();
// Puts the job from the ESP, if there is one, where systemd's conditions see it.
Status FetchJob(const std::string& to);

}  // namespace rescue::agent
