// Stops and starts the etcd of this data directory. The etcd may be in another container, where its
// process cannot be seen; its lock on the database still can.
#pragma once

#include "rescue/datadir/data_dir.h"

namespace rescue::rejoin {

// `database` is a path in the data directory.
bool IsDatabaseLocked(const datadir::Target& target, const std::string& database);

// Sends SIGKILL to every visible etcd that was started on the data directory. After SIGTERM, etcd
// would exit with status 0, and many supervisors would not restart it.
void KillEtcd(const datadir::Target& target);

// Returns the systemd unit that runs etcd, or an empty string if there is none or no systemd.
std::string SystemdUnitOf(const datadir::Target& target);

// Runs `systemctl reset-failed` and `systemctl start`: a removed etcd exits with status 0, and one
// that crashed too often has hit the start limit. Returns whether systemd accepted the job.
bool StartUnit(const std::string& unit);

// Returns what the operator can do to start etcd.
std::string HowToStart(const datadir::Target& target);

}  // namespace rescue::rejoin
