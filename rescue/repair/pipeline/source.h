// Where the data of a change comes from: the member itself, a backup, or another member.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/restore_source.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/store/access.h"

namespace rescue::session {

// Where a backup is, and how to read it.
struct BackupOptions {
  // A snapshot file, a copy of a backend, or a folder with backups: a path on this machine, for a
  // disk one in its volume; or on another disk: "LABEL=BACKUP:/etcd", "UUID=...:/etcd",
  // "SERIAL=...:/etcd", "/dev/vdc1:/etcd"; or an object store. Empty: no backup.
  std::string from;
  store::AccessOptions store;     // of an object store ("s3://BUCKET/PREFIX")
  backup::SourceOptions content;  // how much of it, and in which state

  bool operator==(const BackupOptions&) const = default;
};

class Source {
 public:
  enum class Kind {
    kOwnData,
    kRestore,  // A backup replaces the database. The member's WAL is kept if it continues that.
    kBase,     // The same, with the database of another member.
    kMerge,    // A backup or another member supplies only the records that the database lacks.
  };

  Source() = default;
  static Source Restore(std::string backup) { return {Kind::kRestore, std::move(backup)}; }
  static Source Base(std::string member) { return {Kind::kBase, std::move(member)}; }
  static Source Merge(std::string from) { return {Kind::kMerge, std::move(from)}; }

  // Returns this base or merge, read from a data directory that the caller has open, such as one on
  // an unlocked disk. The name is then used only in messages. `member` must outlive the run.
  Source ReadFrom(const datadir::Target& member) const;

  Kind kind() const { return kind_; }
  bool is_own_data() const { return kind_ == Kind::kOwnData; }
  bool restores() const { return kind_ == Kind::kRestore || kind_ == Kind::kBase; }
  bool merges() const { return kind_ == Kind::kMerge; }
  const std::string& name() const { return backup_.from; }
  const BackupOptions& backup() const { return backup_; }
  const datadir::Target* member() const { return member_; }

  // For the options, which may come in any order.
  void SetName(std::string name);
  void SetMerge(bool merges);
  store::AccessOptions& store() { return backup_.store; }
  backup::SourceOptions& content() { return backup_.content; }

  bool operator==(const Source&) const = default;

 private:
  Source(Kind kind, std::string name) : kind_(kind) { backup_.from = std::move(name); }

  Kind kind_ = Kind::kOwnData;
  BackupOptions backup_;
  const datadir::Target* member_ = nullptr;
};

std::string_view Name(Source::Kind kind);

inline constexpr std::string_view kOwnDataOnly = "own-data-only";
// Decides whether a disk that was unlocked by a secret sealed without a PIN may take part in a
// change, as its target or as its source. Error: kRefused kOwnDataOnly.
Status CheckAllowedWithoutPin(Source::Kind kind);

}  // namespace rescue::session
