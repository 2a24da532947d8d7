#include "rescue/common/edit/executor.h"

#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "rescue/common/base/real_file_system.h"
#include "rescue/common/edit/scenarios_testing.h"
#include "tests/support/fault_file_system.h"
#include "tests/support/fixtures.h"
#include "tests/support/forwarding_file_system.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::edit {
namespace {

using rescue::testing::FaultFileSystem;
using rescue::testing::FaultScript;
using rescue::testing::FirstDifference;
using rescue::testing::ForwardingFileSystem;
using rescue::testing::kSame;
using rescue::testing::MemoryFileSystem;
using rescue::testing::Tree;
using rescue::testing::TreeOf;
using testing::Filled;
using testing::kJournals;

// Applies, lets `change` happen, and expects that undo refuses and writes nothing.
template <typename Change>
std::string RefusedUndo(const EditList& edits, Change change) {
  const auto files = Filled();
  testing::PatternBuilder builder;
  REQUIRE(Apply(*files, *files, kJournals, edits, "", &builder));
  change(*files);
  const Tree changed = TreeOf(*files);
  FaultScript script;
  FaultFileSystem watched(*files, script);
  const auto undone = Undo(watched, watched, kJournals);
  REQUIRE_FALSE(undone);
  CHECK(undone.error().code == "changed-since");
  CHECK(undone.error().kind == ErrorKind::kRefused);
  CHECK(script.operations == 0);
  CHECK(FirstDifference(TreeOf(*files), changed) == kSame);
  return undone.error().message;
}

}  // namespace

TEST_CASE("Revert makes each edit durable before the next, and stops at a failure") {
  MemoryFileSystem files;
  REQUIRE(files.MakeDirectory("wal", {}));
  REQUIRE(files.CreateFile("db", {}));
  REQUIRE(files.CreateFile("wal/new", {}));
  const EditList edits = {WriteRange{"db", 0, ToBytes(AsBytes("meta"))}, Rename{"wal/new", "old"}};

  FaultScript failing_sync{.fail_at = 1};
  FaultFileSystem failing(files, failing_sync);
  CHECK_FALSE(Revert(failing, edits));
  CHECK(files.Stat("wal/new"));

  FaultScript script;
  FaultFileSystem watched(files, script);
  REQUIRE(Revert(watched, edits));
  CHECK(script.log == std::vector<std::string>{"write db", "sync db", "rename wal/new old",
                                               "sync-directory wal", "sync-directory "});
}

TEST_CASE("Applies, lists and undoes, and the tree is as before") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  const EditList edits = testing::RebuildPlan({});
  const auto applied = Apply(*files, *files, kJournals, edits, "note \xff\n");
  REQUIRE(applied);
  CHECK(applied->journal_name == "0001.journal");
  CHECK(applied->data_bytes == 1'300 + 600 + 2'000 + 900 + 700 + 800);

  const auto journals = ListJournals(*files, *files, kJournals);
  REQUIRE(journals);
  REQUIRE(journals->size() == 1);
  const JournalInfo& info = journals->front();
  CHECK(info.name == "0001.journal");
  CHECK(info.number == 1);
  CHECK(info.state == JournalState::kApplied);
  CHECK(info.plan_fingerprint == Fingerprint(edits));
  CHECK(info.note == "note \xff\n");
  CHECK(info.size == applied->journal_bytes);
  CHECK(info.edits == edits);
  CHECK(files->Stat(kJournals)->attributes.mode == 0700);
  CHECK(files->Stat("journals/0001.journal")->attributes.mode == 0600);

  const auto undone = Undo(*files, *files, kJournals);
  REQUIRE(undone);
  CHECK(undone->journal_name == "0001.journal");
  CHECK(undone->edits_undone == edits.size());
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

TEST_CASE("Takes back one change after the other, newest first") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  REQUIRE(Apply(*files, *files, kJournals, testing::AppendPlan(), "first"));
  const Tree between = TreeOf(*files);
  REQUIRE(Apply(*files, *files, kJournals, testing::RebuildPlan({}), "second"));
  CHECK(Undo(*files, *files, kJournals)->journal_name == "0002.journal");
  Tree now = TreeOf(*files);
  now.at(std::string(kJournals)).status.modified =
      between.at(std::string(kJournals)).status.modified;
  CHECK(FirstDifference(now, between) == kSame);
  CHECK(Undo(*files, *files, kJournals)->journal_name == "0001.journal");
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
  CHECK(Undo(*files, *files, kJournals).error().code == "nothing-to-undo");
}

TEST_CASE("Undo has room on a disk that filled up and takes some for every write") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  files->SetCopiesOnWrite();
  REQUIRE(Apply(*files, *files, kJournals, testing::AppendPlan(), ""));
  files->SetFreeSpace(0);
  REQUIRE(Undo(*files, *files, kJournals));
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

TEST_CASE("Leaves a journal directory that was there before") {
  const auto files = Filled();
  REQUIRE(files->MakeDirectory(kJournals, {}));
  REQUIRE(Apply(*files, *files, kJournals, testing::AppendPlan(), ""));
  REQUIRE(Undo(*files, *files, kJournals));
  CHECK(files->Stat(kJournals));
}

TEST_CASE("The journal can lie at the root of another file system") {
  const auto data = Filled();
  const Tree before = TreeOf(*data);
  MemoryFileSystem journals;
  REQUIRE(Apply(*data, journals, "", testing::RebuildPlan({}), ""));
  CHECK(ListJournals(journals, journals, "")->size() == 1);
  REQUIRE(Undo(*data, journals, ""));
  CHECK(FirstDifference(TreeOf(*data), before) == kSame);
}

TEST_CASE("An empty list writes nothing and is no failure") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  const auto applied = Apply(*files, *files, kJournals, {}, "");
  REQUIRE(applied);
  CHECK(applied->journal_name.empty());
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

// As a backend's transaction and a new log are made.
TEST_CASE("What a write or a name counts on is durable before it") {
  MemoryFileSystem files;
  REQUIRE(files.CreateFile("db", {}));
  REQUIRE(files.WriteAt("db", 0, Bytes(20'000, std::byte{1})));
  const Bytes page(4'096, std::byte{2});
  FaultScript script;
  FaultFileSystem data(files, script);
  MemoryFileSystem journals;
  const EditList edits = {CreateFile{"new", page, {}}, WriteRange{"db", 8'192, page},
                          WriteRange{"db", 12'288, page}, WriteRange{"db", 0, page},
                          Rename{"new", "log"}};
  REQUIRE(Apply(data, journals, "", edits, ""));
  std::vector<std::string> order;
  for (const auto& line : script.log) {
    // CheckWritable's questions come before the first edit.
    if (order.empty() && !line.starts_with("create")) continue;
    order.push_back(line.substr(0, line.find(' ', line.find(' ') + 1)));
  }
  CHECK(order == std::vector<std::string>{"create new", "write new", "sync-directory ", "sync new",
                                          "write db", "write db", "sync db", "write db", "sync db",
                                          "rename new", "sync-directory "});
}

TEST_CASE("Names that tell how far a change came need no records of it") {
  const auto count = [](const EditList& edits) {
    MemoryFileSystem files;
    REQUIRE(files.CreateFile("a", {}));
    FaultScript script;
    MemoryFileSystem journals;
    FaultFileSystem counted(journals, script);
    REQUIRE(Apply(files, counted, "", edits, ""));
    return std::count_if(script.log.begin(), script.log.end(),
                         [](const std::string& line) { return line.starts_with("sync "); });
  };
  const auto none = count({WriteRange{"a", 0, Bytes(1)}});
  CHECK(count({Rename{"a", "b"}, CreateFile{"c", {}, {}}, Remove{"c"}}) == none + 1);
  CHECK(count({Rename{"a", "b"}, CreateFile{"c", {}, {}}, Rename{"c", "a"}}) == none);
}

TEST_CASE("A read-only file system is refused with nothing changed, wherever the journal lies") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  files->SetReadOnly(true);
  MemoryFileSystem elsewhere;
  for (FileSystem* journals :
       {static_cast<FileSystem*>(files.get()), static_cast<FileSystem*>(&elsewhere)}) {
    for (const EditList& edits :
         {testing::AppendPlan(), EditList{CreateFile{"new", {}, {}}}, testing::RebuildPlan({})}) {
      const auto refused = Apply(*files, *journals, kJournals, edits, "");
      REQUIRE_FALSE(refused);
      CHECK(refused.error().code == "read-only");
      CHECK(refused.error().kind == ErrorKind::kRefused);
      CHECK_FALSE(refused.error().hint.empty());
    }
  }
  CHECK(ListJournals(elsewhere, elsewhere, kJournals)->empty());
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);

  const auto data = Filled();
  elsewhere.SetReadOnly(true);
  const auto refused = Apply(*data, elsewhere, kJournals, testing::AppendPlan(), "");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "read-only");
  CHECK(FirstDifference(TreeOf(*data), before) == kSame);
}

TEST_CASE("A plan for another state of the directory is refused") {
  const auto files = Filled();
  const auto refused = Apply(*files, *files, kJournals, {Remove{"member/gone"}}, "");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "plan-stale");
  CHECK(refused.error().kind == ErrorKind::kRefused);
}

TEST_CASE("An edit that fails is taken back, and the message says which and why") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  FaultScript script;
  script.error = ENOSPC;
  FaultFileSystem faulty(*files, script);
  REQUIRE(Apply(faulty, faulty, kJournals, testing::AppendPlan(), ""));
  REQUIRE(Undo(*files, *files, kJournals));
  for (std::size_t i = 0; i < script.log.size(); ++i) {
    if (script.log[i] == "write member/wal/1.wal") script.fail_at = i;  // the last edit
  }
  script.operations = 0;
  const auto failed = Apply(faulty, faulty, kJournals, testing::AppendPlan(), "");
  REQUIRE_FALSE(failed);
  CHECK(failed.error().code == "apply-rolled-back");
  CHECK(failed.error().kind == ErrorKind::kRolledBack);
  CHECK(failed.error().message.find("member/wal/1.wal") != std::string::npos);
  CHECK(failed.error().message.find("No space left on device") != std::string::npos);
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

TEST_CASE("An unfinished journal blocks the next change until it is undone") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  FaultScript script;
  script.after = FaultScript::After::kDead;
  FaultFileSystem faulty(*files, script);
  REQUIRE(Apply(faulty, faulty, kJournals, testing::RebuildPlan({}), ""));
  REQUIRE(Undo(*files, *files, kJournals));
  script.fail_at = script.log.size() - 5;
  script.operations = 0;
  const auto failed = Apply(faulty, faulty, kJournals, testing::RebuildPlan({}), "");
  REQUIRE_FALSE(failed);
  CHECK(failed.error().code == "rollback-failed");
  CHECK(failed.error().kind == ErrorKind::kUnfinishedJournal);
  CHECK(ListJournals(*files, *files, kJournals)->front().state == JournalState::kUnfinished);
  const auto blocked = Apply(*files, *files, kJournals, testing::AppendPlan(), "");
  REQUIRE_FALSE(blocked);
  CHECK(blocked.error().code == "unfinished-journal");
  CHECK(blocked.error().kind == ErrorKind::kUnfinishedJournal);
  REQUIRE(Undo(*files, *files, kJournals));
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
  CHECK(Apply(*files, *files, kJournals, testing::AppendPlan(), ""));
}

TEST_CASE("An incomplete journal never blocks and is thrown away") {
  for (const bool by_undo : {false, true}) {
    const auto files = Filled();
    REQUIRE(files->MakeDirectory(kJournals, {}));
    files->AddFile("journals/0007.journal", testing::Text("rescuejl, but no more"));
    files->AddFile("journals/notes.txt", testing::Text("keep"));
    CHECK(ListJournals(*files, *files, kJournals)->front().state == JournalState::kIncomplete);
    if (by_undo) {
      const auto nothing = Undo(*files, *files, kJournals);
      CHECK(nothing.error().code == "nothing-to-undo");
      CHECK(nothing.error().message.find("incomplete") != std::string::npos);
      CHECK(ListJournals(*files, *files, kJournals)->empty());
    } else {
      const auto applied = Apply(*files, *files, kJournals, testing::AppendPlan(), "");
      REQUIRE(applied);
      CHECK(ListJournals(*files, *files, kJournals)->size() == 1);
    }
    CHECK(files->Stat("journals/notes.txt"));
  }
}

TEST_CASE("Refuses to undo when the data directory was used since") {
  using Files = MemoryFileSystem;
  const EditList append = testing::AppendPlan();
  const EditList rebuild = testing::RebuildPlan({});
  // etcd went on writing after our records: same size, our bytes untouched.
  CHECK(RefusedUndo(append, [](Files& f) {
          REQUIRE(f.WriteAt("member/wal/1.wal", 6'000, testing::Pattern(10, 1)));
        }).find("member/wal/1.wal was modified by another process") != std::string::npos);
  CHECK(RefusedUndo(append, [](Files& f) {
          const TimeNs time = f.Stat("member/wal/1.wal")->modified;
          REQUIRE(f.WriteAt("member/wal/1.wal", 5'001, Bytes(10)));
          REQUIRE(f.SetModified("member/wal/1.wal", time));
        }).find("different content") != std::string::npos);
  CHECK(RefusedUndo(append, [](Files& f) {
          REQUIRE(f.Truncate("member/wal/1.wal", 30'000));
        }).find("30000") != std::string::npos);
  RefusedUndo(append, [](Files& f) { REQUIRE(f.Remove("member/wal/1.wal")); });
  RefusedUndo(append, [](Files& f) { REQUIRE(f.Rename("member/wal", "member/wal2")); });
  RefusedUndo(rebuild, [](Files& f) { REQUIRE(f.Remove("member/wal/0.wal")); });
  RefusedUndo(rebuild, [](Files& f) { REQUIRE(f.CreateFile("member/wal.new", {})); });
  CHECK(RefusedUndo(rebuild, [](Files& f) {
          REQUIRE(f.CreateFile("member/wal/1.wal", {}));
        }).find("member/wal/1.wal was created after the change") != std::string::npos);
}

TEST_CASE("A built directory takes the old one's place, and undo brings that back") {
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  testing::PatternBuilder builder;
  const auto applied =
      Apply(*files, *files, kJournals, testing::RestorePlan({}), "restore", &builder);
  REQUIRE(applied);
  CHECK(applied->data_bytes == 40'000 + 14);
  CHECK(files->Stat("member/wal/0.wal")->size == 900);
  CHECK(files->Stat("member/snap/db")->size == 24'000);
  CHECK(files->Stat("member/restored"));
  CHECK(files->Stat("member.before-restore/wal/1.wal")->size == 20'000);
  CHECK_FALSE(files->Stat("member.new"));
  CHECK(ListJournals(*files, *files, kJournals)->front().edits == testing::RestorePlan({}));
  REQUIRE(Undo(*files, *files, kJournals));
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

TEST_CASE("Undo does not remove a built directory that was used since") {
  using Files = MemoryFileSystem;
  const EditList edits = testing::RestorePlan({});
  CHECK(RefusedUndo(edits, [](Files& f) {
          REQUIRE(f.WriteAt("member/snap/db", 100, Bytes(10)));
        }).find("member/snap/db has different content") != std::string::npos);
  CHECK(RefusedUndo(edits, [](Files& f) {
          REQUIRE(f.CreateFile("member/wal/1.wal", {}));
        }).find("member/wal/1.wal was created after the change") != std::string::npos);
  RefusedUndo(edits, [](Files& f) { REQUIRE(f.Remove("member/wal/0.wal")); });
  RefusedUndo(edits, [](Files& f) { REQUIRE(f.Rename("member.before-restore", "x")); });
}

TEST_CASE("An interrupted restore that etcd has started on since is not thrown away") {
  const EditList edits = testing::RestorePlan({});
  testing::PatternBuilder builder;
  FaultScript script;
  script.after = FaultScript::After::kDead;
  std::size_t renames = 0;
  {
    const auto files = Filled();
    FaultFileSystem watched(*files, script);
    REQUIRE(Apply(watched, watched, kJournals, edits, "", &builder));
    while (script.log.at(renames).rfind("rename ", 0) != 0) ++renames;
  }
  script = {};
  script.after = FaultScript::After::kDead;
  script.fail_at = renames;
  const auto files = Filled();
  FaultFileSystem faulty(*files, script);
  REQUIRE_FALSE(Apply(faulty, faulty, kJournals, edits, "", &builder));
  REQUIRE(files->Stat("member/restored"));
  REQUIRE(files->WriteAt("member/snap/db", 0, Bytes(100)));
  const auto refused = Undo(*files, *files, kJournals);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "changed-since");
  CHECK(files->Stat("member/snap/db")->size == 24'000);
}

TEST_CASE("A build that fails takes all back, and one without a builder is not begun") {
  class Failing final : public Builder {
   public:
    Status Build(FileSystem& data, const BuildDirectory& edit) override {
      RETURN_IF_ERROR(data.CreateFile(JoinPath(edit.path, "half"), {}));
      return Fail(ErrorKind::kDataDamaged, "bad-source", "the source ends early", "take another");
    }
  };
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  Failing builder;
  const auto failed = Apply(*files, *files, kJournals, testing::RestorePlan({}), "", &builder);
  REQUIRE_FALSE(failed);
  CHECK(failed.error().kind == ErrorKind::kRolledBack);
  CHECK(failed.error().message.find("the source ends early") != std::string::npos);
  CHECK(failed.error().hint == "take another");
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
  const auto none = Apply(*files, *files, kJournals, testing::RestorePlan({}), "");
  REQUIRE_FALSE(none);
  CHECK(none.error().code == "no-builder");
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

TEST_CASE("Want of memory in the middle of a change is taken back as any failure") {
  class Throwing final : public Builder {
   public:
    Status Build(FileSystem&, const BuildDirectory&) override { throw std::bad_alloc(); }
  };
  const auto files = Filled();
  const Tree before = TreeOf(*files);
  Throwing builder;
  const auto failed = Apply(*files, *files, kJournals, testing::RestorePlan({}), "", &builder);
  REQUIRE_FALSE(failed);
  CHECK(failed.error().kind == ErrorKind::kRolledBack);
  CHECK(FirstDifference(TreeOf(*files), before) == kSame);
}

TEST_CASE("An exchange that nothing would tell from no exchange is refused") {
  const auto files = Filled();
  const auto refused =
      Apply(*files, *files, kJournals, {Exchange{"member", "other", "nothing"}}, "");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "plan-stale");
}

TEST_CASE("Refuses to roll back an interrupted change when a size cannot come from it") {
  const auto files = Filled();
  FaultScript script;
  script.after = FaultScript::After::kDead;
  FaultFileSystem faulty(*files, script);
  REQUIRE(Apply(faulty, faulty, kJournals, testing::AppendPlan(), ""));
  REQUIRE(Undo(*files, *files, kJournals));
  script.fail_at = script.log.size() - 1;
  script.operations = 0;
  REQUIRE_FALSE(Apply(faulty, faulty, kJournals, testing::AppendPlan(), ""));
  files->Crash(rescue::testing::Unsynced::kLost);
  REQUIRE(ListJournals(*files, *files, kJournals)->front().state == JournalState::kUnfinished);
  REQUIRE(files->Truncate("member/wal/1.wal", 20'001));
  const auto refused = Undo(*files, *files, kJournals);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "changed-since");
  REQUIRE(files->Truncate("member/wal/1.wal", 20'000));
  CHECK(Undo(*files, *files, kJournals));
}

TEST_CASE("Notices a disk that does not give back what was written") {
  // Swallows one write to the log and says that it was done.
  class Lossy final : public ForwardingFileSystem {
   public:
    using ForwardingFileSystem::ForwardingFileSystem;
    Status WriteAt(std::string_view path, std::uint64_t offset, ByteView bytes) override {
      if (path == "member/wal/1.wal" && bytes.size() == 136) return {};
      return ForwardingFileSystem::WriteAt(path, offset, bytes);
    }
  };
  const auto files = Filled();
  Lossy lossy(*files);
  const auto failed = Apply(lossy, *files, kJournals, testing::AppendPlan(), "");
  REQUIRE_FALSE(failed);
  CHECK(failed.error().code == "apply-rolled-back");
  CHECK(failed.error().message.find("verify member/wal/1.wal: the data read back differs") !=
        std::string::npos);
}

TEST_CASE("Restores extended attributes, owner and time of real files") {
  const rescue::testing::TemporaryDirectory directory;
  const auto files = RealFileSystem::OpenRoot(directory.path().string());
  REQUIRE(files);
  Attributes own;
  own.uid = ::geteuid();
  own.gid = ::getegid();
  Attributes labelled = own;
  labelled.xattrs["user.label"] = testing::Text("etcd_var_lib_t");
  REQUIRE(testing::FillDataDirectory(**files, own));
  const bool xattrs = (*files)->SetAttributes("member/snap/1.snap", labelled).has_value();
  const Tree before = TreeOf(**files);
  if (xattrs) CHECK_FALSE(before.at("member/snap/1.snap").status.attributes.xattrs.empty());
  REQUIRE(Apply(**files, **files, kJournals,
                {Remove{"member/snap/1.snap"}, Truncate{"member/wal/0.wal", 10}}, ""));
  REQUIRE(Undo(**files, **files, kJournals));
  CHECK(FirstDifference(TreeOf(**files), before) == kSame);
}

}  // namespace rescue::edit
