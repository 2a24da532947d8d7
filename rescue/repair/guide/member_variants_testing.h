// Members that are derived from the recorded ones in tests/fixtures/wizard. For tests only.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/session/run.h"
#include "tests/support/fixtures.h"

namespace rescue::guide::testing {

namespace fs = std::filesystem;

// Replaces the WAL by a changed copy of it.
inline void RewriteWal(
    const fs::path& directory,
    const std::function<void(const etcd::Findings&, raftlog::FreshLog&)>& change) {
  const auto files = RealFileSystem::OpenRoot(directory).value();
  const etcd::Findings findings = etcd::Inspect(*files).value();
  const raftlog::Log& log = *findings.log;
  raftlog::FreshLog fresh;
  fresh.metadata = log.metadata;
  fresh.wire_form = log.wire_form;
  fresh.last_state = log.hard_state;
  raftlog::EntryReader reader(*files, log);
  for (const auto& entry : log.entries) fresh.entries.push_back(reader.Read(entry).value());
  change(findings, fresh);
  const fs::path wal = directory / "member/wal";
  fs::remove_all(wal);
  fs::create_directory(wal);
  const std::uint64_t first = fresh.mark ? fresh.entries.front().index : 0;
  rescue::testing::WriteFileBytes(wal / raftlog::FormatSegmentName({0, first}),
                                  raftlog::EncodeFreshLog(fresh).value());
}

inline void PurgeWal(const fs::path& directory, std::uint64_t first) {
  RewriteWal(directory, [&](const etcd::Findings&, raftlog::FreshLog& fresh) {
    std::erase_if(fresh.entries, [&](const raftlog::Entry& entry) { return entry.index < first; });
    fresh.mark.emplace().index = first - 1;
    fresh.mark->term = fresh.entries.front().term;
  });
}

// Zeroes the page that has one of the first writes.
inline void DestroyOldPage(const fs::path& directory) {
  constexpr std::size_t kPageSize = 4096;
  const fs::path path = directory / etcd::kBackendPath;
  Bytes database = rescue::testing::ReadFileBytes(path);
  for (auto at = AsText(database).find("key-020"); at != std::string_view::npos;
       at = AsText(database).find("key-020")) {
    std::ranges::fill(std::span(database).subspan(at - at % kPageSize, kPageSize), std::byte{0});
  }
  rescue::testing::WriteFileBytes(path, database);
}

// Gives the data to the member whose name has this ending.
inline void GiveToMember(const fs::path& directory, std::string_view ending) {
  RewriteWal(directory, [&](const etcd::Findings& findings, raftlog::FreshLog& fresh) {
    for (const raftlog::Member& member : findings.backend->members) {
      if (member.name.ends_with(ending)) fresh.metadata.node_id = member.id;
    }
  });
}

inline void AppendWrites(const etcd::Findings&, raftlog::FreshLog& fresh) {
  for (int i = 0; i < 3; ++i) {
    std::string put;
    ProtoWriter(put).add_bytes(1, fmt::format("after-the-rescue-{}", i));
    std::string request;
    ProtoWriter(request).add_bytes(etcd::kPutField, put);
    fresh.entries.push_back({fresh.last_state->term, fresh.entries.back().index + 1,
                             raftlog::EntryType::kNormal, EncodedBytes(request)});
  }
  fresh.last_state->commit = fresh.entries.back().index;
}

inline void RescueByMistake(const fs::path& directory) {
  session::Request request;
  request.live = live::ThisNode();
  request.command = session::Command::kApply;
  request.data_directory = directory;
  session::Observer silent;
  session::Outcome outcome;
  REQUIRE(session::Run(request, silent, outcome));
}

// Erases the journal's last record, as a reset just before the end of the write does.
inline void UnfinishJournal(const fs::path& directory) {
  const fs::path path = directory.string() + ".etcd-rescue/0001.journal";
  Bytes journal = rescue::testing::ReadFileBytes(path);
  std::ranges::fill(std::span(journal).subspan(AsText(journal).rfind("DONE")), std::byte{0});
  rescue::testing::WriteFileBytes(path, journal);
}

// Creates a data directory. The variants are:
//
//   newer-corrupt           a page of its database is destroyed, and its WAL lacks the first writes
//   newer-corrupt-gap       the same, and its WAL begins after the end of the older member's
//   newer-interrupted       a rescue of it was cut short while it was writing
//   third                   the third member, which has all writes of the newer one
//   older-around-newer      the older member, with a newer copy of its own in member.bak
//   older-beside-newer      the same, with that copy in etcd.bak beside the data directory
//   older-rescued           the older member after a mistaken rescue
//   older-rescued-and-used  the same, with 3 writes since
inline void MakeVariant(const std::string& name, const fs::path& directory) {
  const fs::path unpacked = directory.string() + ".unpacked";
  fs::create_directories(unpacked);
  rescue::testing::UnpackArchive(rescue::testing::FixturePath("wizard/members.tar.xz"), unpacked);
  fs::rename(unpacked / (name.starts_with("older") ? "older" : "newer"), directory);
  if (name.ends_with("-newer")) GiveToMember(unpacked / "newer", "000000");
  if (name == "older-around-newer") fs::rename(unpacked / "newer/member", directory / "member.bak");
  if (name == "older-beside-newer") fs::rename(unpacked / "newer", directory.string() + ".bak");
  fs::remove_all(unpacked);
  if (name.starts_with("newer-corrupt")) {
    PurgeWal(directory, name.ends_with("gap") ? 300 : 200);
    DestroyOldPage(directory);
  } else if (name == "newer-interrupted") {
    RescueByMistake(directory);
    UnfinishJournal(directory);
  } else if (name == "third") {
    GiveToMember(directory, "000002");
  } else if (name.starts_with("older-rescued")) {
    const auto recorded = fs::last_write_time(directory / etcd::kBackendPath);
    RescueByMistake(directory);
    if (name.ends_with("used")) RewriteWal(directory, AppendWrites);
    // A screen shows the time of the last change.
    for (const auto& file : fs::recursive_directory_iterator(directory)) {
      if (name.ends_with("used")) fs::last_write_time(file, recorded + std::chrono::hours(1));
    }
  }
}

}  // namespace rescue::guide::testing
