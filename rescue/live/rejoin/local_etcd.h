// Stops and starts the etcd of this data directory. The etcd may be in another container, where its
// process cannot be seen; its lock on the database still can.
#pragma once

#include "rescue/live/rejoin/waiter.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::rejoin {

// Kills every visible etcd that uses the data directory, and waits until `database`, a path in that
// directory, is no longer locked. `peer_urls` are those at which that etcd may listen.
Status StopEtcd(const datadir::Target& target, const std::string& database,
                const std::vector<std::string>& peer_urls, Waiter waiter);

// Returns the systemd unit that runs etcd, or an empty string if there is none or no systemd.
std::string SystemdUnitOf(const datadir::Target& target);

// Runs `systemctl reset-failed` and `systemctl start`: a removed etcd exits with status 0, and one
// that crashed too often has hit the start limit. Returns whether systemd accepted the job.
bool StartUnit(const std::string& unit);

// Returns the command that starts etcd's container, or an empty string if etcd has none.
std::vector<std::string> ContainerStartOf(const datadir::Target& target);
// Runs that command, and returns whether it succeeded.
bool StartContainer(const std::vector<std::string>& command);

// Moves a static pod's manifest back, unless `to` exists. Both paths are absolute.
Status MoveManifestBack(const std::string& from, const std::string& to);
// Does that by copying the file, if only root could have written it. A power cut leaves the whole
// file in at least one of the two directories.
Status MoveManifestAcross(FileSystem& source, const std::string& from, FileSystem& destination,
                          const std::string& to);

// Returns what the operator can do to start etcd.
Step HowToStart(const datadir::Target& target);

// Error kRefused "in-use" if an invisible process keeps the database locked, and is not this
// member's etcd, which would exit after its removal.
Status RefuseLockFromElsewhere(const datadir::Target& target,
                               const std::vector<std::string>& peer_urls);

}  // namespace rescue::rejoin
