// The wizard's states that tests look at. They come from real runs on the data of real members,
// with disks made up around them. For tests only.
#pragma once

#include "rescue/common/base/base.h"
#include "tests/support/fixtures.h"
#include "tui/model.h"

namespace rescue::tui::testing {

// A wizard whose tasks run at once, on data directories that it presents as state disks.
class Story {
 public:
  // Attaches a disk for each word, from /dev/vdb on: "newer" and "older" are members of one
  // cluster, "full" is over its quota in another, "emptied" has no member/, and "backup" has a
  // snapshot of the first cluster. "backups" also has a newer one of the other cluster. For more
  // words, see member_variants_testing.h.
  explicit Story(std::vector<std::string> attached = {"newer"});

  Model model;

  void Begin();
  // "enter", "esc", "tab", "down", "f3" and so on, or a single character.
  void Press(const std::string& key);
  void Type(std::string_view text);
  // `told`: the terminal marks the paste. Otherwise only its speed shows that it is one.
  void Paste(std::string_view text, bool told);
  // Moves down or up to the choice that begins with this text, and presses Enter.
  void Choose(std::string_view label);
  // On the Secret screen: types it, ends it, and lets the pause pass.
  void Unlock(const std::string& secret);
  // Lets the pause after a paste pass.
  void Wait();
  // Runs what was started and lets the model hear of it.
  void Work();
  // Lets the model hear of some stages only: the picture while it works.
  void WorkHalf();
  // The next task fails with this.
  void FailNext(Error error) { failure_ = std::move(error); }
  // The next task ends with the TPM wanting a PIN.
  void AskForPin(session::PinTries tries) { pin_tries_ = tries; }
  const Task& task() const { return *task_; }

  std::vector<Effect> others;  // effects that are no tasks
  int started = 0;
  std::function<void(Examined&)> alter_examined;
  std::string locked;                                // a disk that the secret does not unlock
  std::function<void(disk::FoundDisk&)> alter_disk;  // changes each state disk that a scan finds

 private:
  void Take(Effects effects);
  Finished Find(const FindTask& task) const;
  Finished Examine(const ExamineTask& task);
  Finished Run(const RunTask& task);
  std::string DirectoryOf(const Place& place);

  std::vector<std::string> attached_;
  std::optional<rescue::testing::TemporaryDirectory> own_;  // once something is written
  std::optional<Task> task_;
  std::optional<Error> failure_;
  std::optional<session::PinTries> pin_tries_;
};

struct Scene {
  std::string name;
  View view;
};
// Every screen. They are played once in a process.
const std::vector<Scene>& AllScenes();
inline constexpr const char* kMainScenes[] = {"disks", "secret", "situation", "confirm", "done"};

}  // namespace rescue::tui::testing
