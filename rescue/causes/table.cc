#include "rescue/causes/table.h"

#include "rescue/causes/detectors.h"

namespace rescue::causes {
namespace {

constexpr std::string_view kRepair =
    "If the other members have a leader, `etcd-rescue rejoin` replaces this member. Otherwise "
    "`etcd-rescue apply` repairs it from its own data. Do not delete anything. This prints the "
    "right one, with its options:\n"
    "    etcd-rescue diagnose";

constexpr std::string_view kRejoin =
    "Replace this member. Its old data is moved aside, and the others keep serving:\n"
    "    etcd-rescue rejoin";

std::vector<Row> MakeRows() {
  return {
      {"data-unreadable",
       DataUnreadable,
       "The data directory is not readable or not writable",
       "Give the files back to the user that etcd runs as, or mount the file system writable. This "
       "names the file:\n"
       "    etcd-rescue diagnose",
       {{"cannot access data directory: ... permission denied",
         "etcd's user may not write to the data directory, often after a restore as root."},
        {"failed to list data directory", "etcd's user may not read the data directory."},
        {"member/...: permission denied", "A file in the data directory belongs to another user."},
        {"read-only file system",
         "The file system is mounted read-only, often by the kernel after a disk error."}}},
      {"files-deleted", FilesDeleted, "The database was deleted under a running etcd",
       "Do not stop etcd: it has the only copy."},
      {"sqlite", Sqlite, "K3s or k0s keeps its data in SQLite, or did not finish moving it to etcd",
       "etcd-rescue does not repair SQLite."},
      {"no-volume", NoVolume, "The data directory is in no volume, or its volume is not mounted",
       "Correct the manifest, or mount the volume."},
      {"other-directory", OtherDirectory, "The node's etcd uses another data directory",
       "Diagnose that one."},
      {"unfinished-repair", UnfinishedRepair, "An earlier `apply` or `rejoin` was interrupted",
       "Undo the first; run the second again."},
      {"data-locked",
       DataLocked,
       "Another process has locked the database",
       "Wait for that process, or end it. This names it:\n"
       "    etcd-rescue diagnose",
       {{"db file is flocked by another process",
         "A second etcd or a backup tool has the database open, and etcd waits for it."}}},
      {"disk-full",
       DiskFull,
       "The disk is full",
       "Free at least 64 MB, and never delete anything in `member/`. This lists what can go:\n"
       "    etcd-rescue diagnose",
       {{"no space left on device", "etcd cannot extend its database or its WAL, and exits."}}},
      {"wrong-version",
       WrongVersion,
       "The etcd version does not fit the data or the cluster",
       "Install the version that wrote the data. This names it:\n"
       "    etcd-rescue diagnose",
       {{"invalid downgrade; server version is lower than determined cluster version",
         "An older etcd was started on the data of a newer one."},
        {"cluster cannot be downgraded", "The same, as etcd 3.4 says it."},
        {"version ... is not supported", "The database has the storage version of a newer etcd."},
        {"incompatible with current running cluster",
         "A joining member has another minor version than its cluster."}}},
      {"member-removed",
       MemberRemoved,
       "This member was removed from its cluster",
       kRejoin,
       {{"the member has been permanently removed from the cluster",
         "A removed member was started with its old data. Its ID can never be used again."}}},
      {"cluster-id-mismatch",
       ClusterIdMismatch,
       "The members belong to different clusters",
       "Run this on each member. It prints `etcd-rescue rejoin` on those that have to be "
       "replaced:\n"
       "    etcd-rescue diagnose",
       {{"request cluster ID mismatch",
         "A member started a cluster of its own, or was restored separately."},
        {"cluster ID mismatch", "The same, as the sending member logs it."}}},
      {"member-emptied",
       MemberEmptied,
       "The data directory was emptied, and the cluster is alive",
       kRejoin,
       {{"member ... has already been bootstrapped",
         "The member has lost its data, and the cluster still knows it by its old ID."}}},
      {"no-data", NoData, "There is no data, and no other member responds",
       "Restore a backup with `etcd-rescue apply --from BACKUP`."},
      {"database-corrupt",
       DatabaseCorrupt,
       "The database is corrupt",
       kRepair,
       {{"freepages: failed to get all reachable pages", "Pages of the database are corrupt."},
        {"assertion failed: Page expected to be: N, but self identifies as 0",
         "A page never reached the disk, usually because of a power cut."},
        {"panic: page N already freed", "Two parts of the database use the same page."},
        {"slice bounds out of range [:8] with capacity 5",
         "A page of another bucket is linked into the keys."},
        {"invalid database", "Both meta pages at the start of the database are corrupt."},
        {"cannot unmarshal event", "The record of a key is corrupt."}}},
      {"database-behind-snapshot",
       DatabaseBehindSnapshot,
       "The database is older than the newest Raft snapshot",
       kRepair,
       {{"failed to find database snapshot file (snap: snapshot file doesn't exist)",
         "The database lost its newest writes in a power cut, or was replaced by an older copy."},
        {"failed to recover v3 backend from snapshot", "The same; etcd logs both lines."}}},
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
         "The member came back under its old ID with empty or older data, as after the restore of "
         "a VM snapshot."}}},
      {"address-changed",
       AddressChanged,
       "The address of the node has changed",
       "Give the machine its old address again, or write the new one into etcd's configuration. "
       "This then prints how the cluster learns of it:\n"
       "    etcd-rescue diagnose",
       {{"bind: cannot assign requested address",
         "etcd is configured to listen on an address that the machine does not have."}}},
      {"certificate-missing",
       CertificateMissing,
       "A certificate or key file is missing",
       "Restore or reissue the file. This names it:\n"
       "    etcd-rescue diagnose",
       {{"open ...: no such file or directory",
         "If the path is that of a certificate or a key, etcd cannot set up TLS."}}},
      {"certificate-expired",
       CertificateExpired,
       "A certificate has expired, or the clock is wrong",
       "Renew the certificates; no member is lost. This names the file, and the command for this "
       "kind of node:\n"
       "    etcd-rescue diagnose",
       {{"x509: certificate has expired or is not yet valid",
         "A certificate or its CA has expired, or the machine's clock is wrong."}}},
      {"certificate-mismatch",
       CertificateMismatch,
       "A certificate does not match its key, its CA or its address",
       "Reissue the certificate from the cluster's CA, and restart etcd. This names the file:\n"
       "    etcd-rescue diagnose",
       {{"tls: private key does not match public key",
         "The certificate and the key file are from different pairs."},
        {"x509: certificate signed by unknown authority", "The two sides do not have the same CA."},
        {"x509: certificate is valid for ..., not ...",
         "The certificate does not include the address at which the member is reached."}}},
      {"v2-data",
       V2Data,
       "Data of the v2 API breaks the upgrade to etcd 3.6",
       "Start etcd 3.5 again with `--enable-v2`, delete the v2 keys, and upgrade after its next "
       "snapshot. Without quorum, this offers a rescue that drops them:\n"
       "    etcd-rescue diagnose",
       {{"detected disallowed custom content in v2store",
         "etcd 3.6 found keys of the v2 API in the newest snapshot."}}},
      {"stale-learners",
       StaleLearners,
       "Promoted members are recorded as learners, which breaks the upgrade to etcd 3.6",
       "Run etcd 3.5.26 or a later 3.5 on every member, and upgrade when this is silent about it:\n"
       "    etcd-rescue check",
       {{"too many learner members",
         "At startup: etcd before 3.5.20 did not record promotions in the database, which etcd "
         "3.6 reads. From `member add`: another learner has to be promoted or removed first."}}},
      {"member-never-started",
       MemberNeverStarted,
       "A member was added and never started",
       "Start the new member. If that is impossible and quorum is lost, this removes it:\n"
       "    etcd-rescue apply",
       {{"prober detected unhealthy status",
         "Another member does not respond. If it was just added to a cluster of one, the cluster "
         "has no quorum until it starts."}}},
      {"quorum-lost",
       QuorumLost,
       "Quorum is lost",
       "Start the other members. If they are lost for good, this turns the surviving member into a "
       "single-member cluster; it shows its plan and asks first:\n"
       "    etcd-rescue apply",
       {{"... is starting a new election at term N",
         "If this repeats without end, the member cannot reach a majority of the voters."},
        {"etcdserver: request timed out",
         "While etcd is publishing its attributes at startup, this means that it has no quorum."},
        {"Cluster not responding!", "The start script of Bitnami's chart finds no majority."}}},
      {"corrupt-alarm",
       CorruptAlarm,
       "The CORRUPT alarm is set",
       "Replace the member that the alarm names with `etcd-rescue rejoin`. This says which one it "
       "is:\n"
       "    etcd-rescue diagnose",
       {{"etcdserver: corrupt cluster",
         "etcd found that the members' data differs, and rejects all writes."}}},
      {"quota-exceeded",
       QuotaExceeded,
       "The database has reached its quota (NOSPACE)",
       "With a leader: compact, defragment every member, then disarm the alarm. Without one, "
       "`etcd-rescue apply --compact` does it [offline](compaction.md). This shows what fills the "
       "database, and "
       "prints the commands:\n"
       "    etcd-rescue diagnose",
       {{"etcdserver: mvcc: database space exceeded",
         "The database has reached `--quota-backend-bytes`, and etcd rejects all writes."}}},
      {"member-down",
       MemberDown,
       "Another member is down, so the cluster has lost redundancy",
       "Run this on the member that is down:\n"
       "    etcd-rescue diagnose",
       {{"lost TCP streaming connection with remote peer",
         "Another member has stopped, or the network to it has failed."}}},
      {"revived-members", RevivedMembers, "Removed members come back with the upgrade to etcd 3.6",
       "Run etcd 3.5.26 or a later 3.5 before the upgrade."},
      {"unknown",
       UnknownFailure,
       "etcd exits with an error that matches no other row",
       "Read the log line that is shown.",
       {},
       Applies::kWithoutOutage},
      {"stopped",
       Stopped,
       "etcd is not running, and nothing was found that would keep it from starting",
       "Run this on the etcd node. It finds out why etcd is not running:\n"
       "    etcd-rescue diagnose",
       {{"dial tcp ...:2379: connect: connection refused",
         "No etcd listens at that address. This is a symptom of every cause that stops etcd."},
        {"etcd cluster is unavailable or misconfigured", "The same, from a client of the v2 API."},
        {"The connection to the server ...:6443 was refused",
         "kube-apiserver is not running, often because etcd is down."}},
       Applies::kWithoutOutage},
      {"no-answer",
       NoAnswer,
       "etcd is running, but does not respond",
       "Run this on the etcd node. It tells lost quorum from a member that hangs:\n"
       "    etcd-rescue diagnose",
       {{"context deadline exceeded",
         "A client got no answer in time: etcd has no leader, is not running, or is too slow."}},
       Applies::kWithoutOutage},
      {"no-leader",
       NoLeader,
       "etcd has no leader, although enough members are running",
       "Check the network between the members' peer ports, and the latency of their disks. This "
       "shows which members respond:\n"
       "    etcd-rescue diagnose",
       {{"etcdserver: no leader", "The member has lost contact with its leader."},
        {"... lost leader ... at term N", "The same, in the member's own log."}},
       Applies::kWithoutOutage},
      {"undetermined",
       Undetermined,
       "etcd is running, but could not be asked about its leader",
       "Ask it with `etcdctl endpoint health`.",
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
     "take less than 10 ms; `etcd_disk_wal_fsync_duration_seconds` in its metrics shows that."},
    {{"waiting for ReadIndex response took too long",
      "The leader did not confirm a read in time: it is slow, or there is none."},
     "If this reports a healthy member, check the disks and the network of all members:\n"
     "    etcd-rescue diagnose"},
    {{"failed to find remote peer in cluster",
      "Another member contacts this one, but is not in its member list. A few such lines are "
      "normal while a member joins."},
     "If they go on, the members disagree about who is a member. Run this on both:\n"
     "    etcd-rescue diagnose"},
    {{"snapshot missing hash but --skip-hash-check=false",
      "The file to restore is truncated or compressed, or is a copy of `member/snap/db`."},
     "This says which it is, and whether the file can be restored:\n"
     "    etcd-rescue plan /var/lib/etcd --from FILE"},
    {{"bootstrap data already found and encrypted with different token",
      "K3s or RKE2 was started with another token than the one that its data was written with."},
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
