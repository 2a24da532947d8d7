#include "rescue/programs/agent/at_boot.h"

#include <fcntl.h>
#include <linux/input.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <filesystem>

#include "rescue/common/base/rescue_image.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/repair/unattended/job.h"
#include "rescue/unlock/secret/tpm_places.h"

namespace rescue::agent {
namespace {

bool HasPowerKey(int device) {
  std::array<unsigned char, KEY_MAX / 8 + 1> keys{};
  if (::ioctl(device, EVIOCGBIT(EV_KEY, keys.size()), keys.data()) < 0) return false;
  return (keys[KEY_POWER / 8] >> (KEY_POWER % 8) & 1) != 0;
}

// ACPI's button and keyboards with a power key; they are there since the start.
std::vector<UniqueFd> OpenPowerKeys() {
  std::vector<UniqueFd> devices;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/dev/input", error)) {
    if (!entry.path().filename().string().starts_with("event")) continue;
    UniqueFd device(::open(entry.path().c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (device && HasPowerKey(device.get())) devices.push_back(std::move(device));
  }
  return devices;
}

}  // namespace

Result<bool> TookPowerKey(int device) {
  bool pressed = false;
  while (true) {
    input_event event{};
    const ssize_t got = ::read(device, &event, sizeof(event));
    if (got < 0 && errno == EAGAIN) return pressed;
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return FailErrno("read", "an input device", errno);
    if (got != sizeof(event)) {
      return Fail(ErrorKind::kOther, "io", "cannot read an input device: unexpected end of file");
    }
    pressed = pressed || (event.type == EV_KEY && event.code == KEY_POWER && event.value == 1);
  }
}

Status CheckIsAppliance(const std::string& os_release) {
  if (host::IsAppliance(os_release)) return {};
  return Fail(ErrorKind::kRefused, "not-the-appliance",
              "this command works only in the rescue image",
              "to power off any other machine, run `systemctl poweroff`");
}

Status PowerOff() {
  RETURN_IF_ERROR(CheckIsAppliance());
  return host::CarryOut(host::AtEnd::kPowerOff);
}

Status WatchPowerButton() {
  RETURN_IF_ERROR(CheckIsAppliance());
  const auto devices = OpenPowerKeys();
  std::vector<pollfd> entries;
  entries.reserve(devices.size());
  for (const auto& device : devices) entries.push_back({device.get(), POLLIN, 0});
  while (true) {
    if (::poll(entries.data(), entries.size(), -1) < 0 && errno != EINTR) {
      return FailErrno("watch", "the power button", errno);
    }
    for (auto& entry : entries) {
      if (entry.revents == 0) continue;
      const auto pressed = TookPowerKey(entry.fd);
      // poll() passes over negative descriptors.
      if (!pressed) entry.fd = -1;
      if (pressed && *pressed) return PowerOff();
    }
  }
}

Status FetchJob(const std::string& to) {
  RETURN_IF_ERROR(CheckIsAppliance());
  const auto esp = secret::FindEsp();
  if (!esp) return {};
  ASSIGN_OR_RETURN(const auto job,
                   secret::ReadFromEsp(*esp, secret::kJobOnEsp, unattended::kLargestJob));
  if (!job) return {};
  // Whoever sees the name sees a whole job.
  return WriteWhole(to, *job, /*replace=*/true);
}

}  // namespace rescue::agent
