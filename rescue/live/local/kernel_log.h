// Finds the lines of the kernel's log and the audit log that concern this machine's etcd. They are
// untrusted, and are only ever matched and shown.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// What identifies this etcd in those lines. An empty field is unknown.
struct KernelSubject {
  std::string program = "etcd";
  std::string unit = {};  // of systemd, if that runs etcd itself
  std::string pod_uid = {};
  std::set<std::string> devices = {};  // that hold the data, such as "dm-0", "sda2" and "sda"
};

// All times are in seconds since 1970.
struct KernelClock {
  std::int64_t boot = 0;
  std::int64_t now = 0;
  std::int64_t since = 0;  // earlier lines are ignored
  // A process that was killed outside this period was another etcd, or an earlier run.
  std::int64_t killed_from = 0;
  std::int64_t killed_until = 0;
};

// Takes the formats of /dev/kmsg, `journalctl -o short-unix` and audit.log, oldest first. A line
// that is found replaces the one of its kind in `log`.
void ParseKernelLog(std::string_view text, const KernelSubject& subject, const KernelClock& clock,
                    causes::KernelLog& log);

// Reads this machine's logs. `last_written` is when etcd's data was last changed, or 0 if that is
// unknown. Beside an etcd that keeps running, it reads only the kernel's buffer, which is quick.
causes::KernelLog ReadKernelLog(const datadir::Target& target, const causes::Process& process,
                                std::int64_t last_written);

}  // namespace rescue::live
