#include "rescue/causes/table.h"

#include "rescue/causes/detectors.h"

namespace rescue::causes {
namespace {

constexpr std::string_view kRepair =
    "If the other members have a leader, `etcd-rescue rejoin` replaces this member. Otherwise "
    "`etcd-rescue apply` repairs the member from its own data. Do not delete anything. To see "
    "which command and options to use, run:\n"
    "    etcd-rescue diagnose";

constexpr std::string_view kRejoin =
    "Replace this member. The following command moves the member's old data aside, while the other "
    "members keep serving:\n"
    "    etcd-rescue rejoin";

std::vector<Row> MakeRows() {
  return {
      {"data-unreadable",
       DataUnreadable,
       "The data directory is not readable or not writable",
       "Make etcd's user the owner of the files again, or remount the file system read-write. To "
       "see which file is affected, run:\n"
       "    etcd-rescue diagnose",
       {{"cannot access data directory: ... permission denied",
         "etcd's user may not write to the data directory, often after a restore as root."},
        {"failed to list data directory", "etcd's user may not read the data directory."},
        {"member/...: permission denied", "A file in the data directory belongs to another user."},
        {"read-only file system",
         "The file system is mounted read-only, often by the kernel after a disk error."}}},
      {"files-deleted", FilesDeleted, "The database was deleted while etcd is running",
       "Do not stop etcd, because it holds the only remaining copy of the database open."},
      {"sqlite", Sqlite, "K3s or k0s keeps its data in SQLite, or did not finish moving it to etcd",
       "etcd-rescue does not repair SQLite."},
      {"no-volume", NoVolume, "The data directory is not on a volume, or its volume is not mounted",
       "Correct the manifest, or mount the volume."},
      {"other-directory", OtherDirectory, "The node's etcd uses another data directory",
       "Run `diagnose` on that directory."},
      {"unfinished-repair", UnfinishedRepair, "An earlier `apply` or `rejoin` was interrupted",
       "Undo an interrupted `apply`. Run an interrupted `rejoin` again."},
      {"data-locked",
       DataLocked,
       "Another process has locked the database",
       "Wait for the process that holds the lock to exit, or kill it. To identify the process, "
       "run:\n"
       "    etcd-rescue diagnose",
       {{"db file is flocked by another process",
         "A second etcd or a backup tool has the database open, and etcd waits for the lock."}}},
      {"disk-full",
       DiskFull,
       "The disk is full",
       "Free at least 64 MB, but never delete anything in `member/`. To list files that can be "
       "deleted, run:\n"
       "    etcd-rescue diagnose",
       {{"no space left on device", "etcd cannot extend its database or its WAL, and exits."}}},
      {"wrong-version",
       WrongVersion,
       "The etcd version is incompatible with the data or the cluster",
       "Install the etcd version that wrote the data. To see which version wrote the data, run:\n"
       "    etcd-rescue diagnose",
       {{"invalid downgrade; server version is lower than determined cluster version",
         "An older etcd was started on the data of a newer one."},
        {"cluster cannot be downgraded", "etcd 3.4 was started on the data of a newer etcd."},
        {"version ... is not supported", "The database has the storage version of a newer etcd."},
        {"incompatible with current running cluster",
         "A joining member runs a different minor version than its cluster."}}},
      {"cloned-member", ClonedMember, "The data directory is another member's, or a copy of it",
       "Never start etcd on it. If its owner is running, replace this member with `etcd-rescue "
       "rejoin`."},
      {"cluster-split", ClusterSplit, "Two clusters have the same cluster ID",
       "A member was bootstrapped again on an empty directory, or was forced to go on alone. "
       "`diagnose` shows which cluster to keep, and how to replace the other members."},
      {"member-removed",
       MemberRemoved,
       "This member was removed from its cluster",
       kRejoin,
       {{"the member has been permanently removed from the cluster",
         "A removed member was started with its old data. The ID of a removed member can never be "
         "used again."}}},
      {"cluster-id-mismatch",
       ClusterIdMismatch,
       "The members belong to different clusters",
       "Run the following command on each member. If a member has to be replaced, the output "
       "suggests `etcd-rescue rejoin`:\n"
       "    etcd-rescue diagnose",
       {{"request cluster ID mismatch",
         "A member started a cluster of its own, or was restored separately."},
        {"cluster ID mismatch", "This member sent a request to a member of a different cluster."}}},
      {"member-emptied",
       MemberEmptied,
       "The data directory is empty, but the cluster is running",
       kRejoin,
       {{"member ... has already been bootstrapped",
         "The member has lost its data, and the cluster still knows it by its old ID."}}},
      {"no-data", NoData, "There is no data, and no other member is known to run",
       "If no other member has data, restore a backup with `etcd-rescue apply --from BACKUP`."},
      {"database-corrupt",
       DatabaseCorrupt,
       "The database is corrupt",
       kRepair,
       {{"freepages: failed to get all reachable pages", "Pages of the database are corrupt."},
        {"assertion failed: Page expected to be: N, but self identifies as 0",
         "A page never reached the disk, usually because of a power cut."},
        {"panic: page N already freed", "Two parts of the database use the same page."},
        {"slice bounds out of range [:8] with capacity 5",
         "The database is corrupt: a page of another bucket is linked into the `key` bucket."},
        {"invalid database", "Both meta pages at the start of the database are corrupt."},
        {"cannot unmarshal event", "The record of a key is corrupt."}}},
      {"database-behind-snapshot",
       DatabaseBehindSnapshot,
       "The database is older than the newest Raft snapshot",
       kRepair,
       {{"failed to find database snapshot file (snap: snapshot file doesn't exist)",
         "The database lost its newest writes in a power cut, or was replaced by an older copy."},
        {"failed to recover v3 backend from snapshot",
         "The database is older than the newest Raft snapshot."}}},
      {"wal-corrupt",
       WalCorrupt,
       "The WAL is corrupt or incomplete",
       kRepair,
       {{"walpb: crc mismatch", "A record in the WAL does not match its checksum."},
        {"wal: max entry size limit exceeded",
         "The length of a WAL record is corrupt, or the file was truncated."}}},
      {"member-rolled-back",
       MemberRolledBack,
       "The data was rolled back to an older state",
       kRejoin,
       {{"tocommit(N) is out of range [lastIndex(M)]. Was the raft log corrupted, truncated, or "
         "lost?",
         "The member was started under its old ID with empty or older data, for example after a VM "
         "snapshot was restored."}}},
      {"members-diverged", MembersDiverged, "Members of one cluster have different data",
       "Keep one history, and replace the other members. `diagnose` names `rejoin` for a member "
       "that is outvoted, and otherwise `compare`."},
      {"address-changed",
       AddressChanged,
       "The address of the node has changed",
       "Give the machine its old address again, or set the new address in etcd's configuration. "
       "Then, to get the command that updates the member list, run:\n"
       "    etcd-rescue diagnose",
       {{"bind: cannot assign requested address",
         "etcd is configured to listen on an address that the machine does not have."}}},
      {"certificate-missing",
       CertificateMissing,
       "A certificate or key file is missing",
       "Restore or reissue the file. To see which file is missing, run:\n"
       "    etcd-rescue diagnose",
       {{"open ...: no such file or directory",
         "If the missing file is a certificate or a key, etcd cannot set up TLS."}}},
      {"certificate-expired",
       CertificateExpired,
       "A certificate has expired, or the clock is wrong",
       "Renew the certificates. No member has to be replaced. To see the expired certificate and "
       "the renewal command for your distribution, run:\n"
       "    etcd-rescue diagnose",
       {{"x509: certificate has expired or is not yet valid",
         "A certificate or its CA has expired, or the machine's clock is wrong."}}},
      {"certificate-mismatch",
       CertificateMismatch,
       "A certificate does not match its key, its CA or its address",
       "Reissue the certificate from the cluster's CA, and restart etcd. To see which file is "
       "affected, run:\n"
       "    etcd-rescue diagnose",
       {{"tls: private key does not match public key",
         "The certificate and the key file are from different pairs."},
        {"x509: certificate signed by unknown authority",
         "The two ends of the TLS connection do not use the same CA."},
        {"x509: certificate is valid for ..., not ...",
         "The certificate does not include the address at which the member is reached."}}},
      {"v2-data",
       V2Data,
       "Keys of the v2 API break the upgrade to etcd 3.6",
       "Start etcd 3.5 again with `--enable-v2`, delete the v2 keys, and upgrade after etcd's next "
       "snapshot. If quorum is lost, the following command suggests a recovery that drops the v2 "
       "keys:\n"
       "    etcd-rescue diagnose",
       {{"detected disallowed custom content in v2store",
         "etcd 3.6 found keys of the v2 API in the newest snapshot."}}},
      {"stale-learners",
       StaleLearners,
       "Promoted members are recorded as learners, which breaks the upgrade to etcd 3.6",
       "Run etcd 3.5.26 or a later 3.5 on every member. Upgrade only when the following command no "
       "longer reports the problem:\n"
       "    etcd-rescue check",
       {{"too many learner members",
         "If etcd logs this message at startup, the database still lists promoted members as "
         "learners. Releases before 3.5.20 failed to record promotions in the database, which etcd "
         "3.6 relies on. If `member add` prints "
         "this message, another learner has to be promoted or removed first."}}},
      {"member-never-started",
       MemberNeverStarted,
       "A member was added and never started",
       "Start the new member. If the new member cannot be started and quorum is lost, remove that "
       "member with the following command:\n"
       "    etcd-rescue apply",
       {{"prober detected unhealthy status",
         "Another member does not respond. If the unresponsive member was just added to a "
         "single-member cluster, the cluster has no quorum until the new member starts."}}},
      {"quorum-lost",
       QuorumLost,
       "Quorum is lost",
       "Start the other members. If the other members are lost for good, turn the surviving member "
       "into a single-member cluster. The following command shows its plan and asks for "
       "confirmation first:\n"
       "    etcd-rescue apply",
       {{"... is starting a new election at term N",
         "If this message keeps repeating, the member cannot reach a quorum of the voting "
         "members."},
        {"etcdserver: request timed out",
         "If etcd logs this timeout at startup, while it publishes its member attributes to the "
         "cluster, etcd has no quorum."},
        {"Cluster not responding!",
         "The start script of Bitnami's chart found that the cluster has no quorum."}}},
      {"corrupt-alarm",
       CorruptAlarm,
       "The CORRUPT alarm is set",
       "Replace the corrupt member with `etcd-rescue rejoin`. To see which member is corrupt, "
       "run:\n"
       "    etcd-rescue diagnose",
       {{"etcdserver: corrupt cluster",
         "etcd found that the members' data differs, and rejects all writes."}}},
      {"quota-exceeded",
       QuotaExceeded,
       "The database has reached its quota (NOSPACE)",
       "If the cluster has a leader, compact the key space, defragment every member, and then "
       "disarm the alarm. If the cluster has no leader, `etcd-rescue apply --compact` compacts the "
       "database [offline](compaction.md). To see what fills the database and which commands to "
       "use, run:\n"
       "    etcd-rescue diagnose",
       {{"etcdserver: mvcc: database space exceeded",
         "The database has reached `--quota-backend-bytes`, and etcd rejects all writes."}}},
      {"hidden-learner", HiddenLearner, "A learner is listed as a voter",
       "It does not count towards quorum. Replace it with `etcd-rescue rejoin`."},
      {"member-down",
       MemberDown,
       "Another member is down, so the cluster has lost redundancy",
       "Run the following command on the member that is down:\n"
       "    etcd-rescue diagnose",
       {{"lost TCP streaming connection with remote peer",
         "Another member has stopped, or the network to it has failed."}}},
      {"revived-members", RevivedMembers, "Removed members come back with the upgrade to etcd 3.6",
       "Run etcd 3.5.26 or a later 3.5 before the upgrade."},
      {"unknown",
       UnknownFailure,
       "etcd exits with an unrecognized error",
       "Read the line of etcd's log that `diagnose` shows.",
       {},
       Applies::kWithoutOutage},
      {"stopped",
       Stopped,
       "etcd is not running, although nothing prevents it from starting",
       "To find out why etcd is not running, run the following command on the etcd node:\n"
       "    etcd-rescue diagnose",
       {{"dial tcp ...:2379: connect: connection refused",
         "No etcd listens at the address in the message. Any problem that stops etcd can cause "
         "this error."},
        {"etcd cluster is unavailable or misconfigured",
         "A client of the v2 API could not connect to etcd."},
        {"The connection to the server ...:6443 was refused",
         "kube-apiserver is not running, often because etcd is down."}},
       Applies::kWithoutOutage},
      {"no-answer",
       NoAnswer,
       "etcd is running, but does not respond",
       "To distinguish quorum loss from a hung member, run the following command on the etcd "
       "node:\n"
       "    etcd-rescue diagnose",
       {{"context deadline exceeded",
         "A client's request timed out: etcd has no leader, is not running, or is too slow."}},
       Applies::kWithoutOutage},
      {"no-leader",
       NoLeader,
       "etcd has no leader, although enough members are running",
       "Check the network between the members' peer ports, and the latency of their disks. This "
       "shows which members respond:\n"
       "    etcd-rescue diagnose",
       {{"etcdserver: no leader", "The member has lost contact with its leader."},
        {"... lost leader ... at term N",
         "The member that logs this message has lost contact with its leader."}},
       Applies::kWithoutOutage},
      {"undetermined",
       Undetermined,
       "etcd is running, but its health or that of another member could not be proven",
       "Check the members with `etcdctl endpoint health`.",
       {},
       Applies::kWithoutOutage},
      {"healthy",
       Healthy,
       "etcd is healthy",
       "There is nothing to do.",
       {},
       Applies::kWithoutAnyCause},
  };
}

constexpr OtherMessage kOtherMessages[] = {
    {{"apply request took too long",
      "The disk is slow, the CPU is starved, or a request was very large."},
     "etcd-rescue cannot help with this. Give etcd a disk of its own on which 99 % of the syncs "
     "take less than 10 ms; `etcd_disk_wal_fsync_duration_seconds` in etcd's metrics shows the "
     "sync latency."},
    {{"waiting for ReadIndex response took too long",
      "The leader did not confirm a read in time: it is slow, or the cluster has no leader."},
     "If the following command reports a healthy member, check the disks and the network of all "
     "members:\n"
     "    etcd-rescue diagnose"},
    {{"failed to find remote peer in cluster",
      "This member was contacted by a member that is not in its member list. A few of these log "
      "messages are normal while a member joins."},
     "If the messages continue, the two members have different member lists. Run the following "
     "command on both members:\n"
     "    etcd-rescue diagnose"},
    {{"snapshot missing hash but --skip-hash-check=false",
      "The file to restore is truncated or compressed, or is a copy of `member/snap/db`."},
     "To see what is wrong with the file and whether it can be restored, run:\n"
     "    etcd-rescue plan /var/lib/etcd --from FILE"},
    {{"bootstrap data already found and encrypted with different token",
      "K3s or RKE2 was started with a token that differs from the one that encrypted its bootstrap "
      "data."},
     "etcd is not at fault, and etcd-rescue cannot help. Set `token` in the server's `config.yaml` "
     "to the content of `/var/lib/rancher/k3s/server/token` from the original server."},
};

}  // namespace

std::span<const Row> AllRows() {
  static const std::vector<Row> kRows = MakeRows();
  return kRows;
}

const Row& RowOf(std::string_view code) { return *std::ranges::find(AllRows(), code, &Row::code); }

std::span<const OtherMessage> OtherMessages() { return kOtherMessages; }

}  // namespace rescue::causes
