// The wizard's state and how it changes: one model, whatever the number of consoles. No terminal,
// no thread, no clock in here; everything that happens comes in as a call, and what is to be done
// about it goes out as effects.
//
//   Press, Fill, Choose, Mark, Do, Hear, Tick ──> Model ──> Effects
//                                                   └─ Show ──> View
#pragma once

#include <deque>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/base.h"
#include "rescue/common/base/rescue_image.h"
#include "rescue/repair/guide/situation.h"
#include "rescue/unlock/secret/age.h"
#include "rescue/unlock/secret/prompt.h"
#include "tui/engine.h"
#include "tui/keyboard.h"
#include "tui/view.h"

namespace rescue::tui {

using guide::Proposal;
using guide::Verdict;

enum class Screen {
  // The five steps of a rescue.
  kDisks,
  kSecret,
  kSituation,
  kConfirm,
  kDone,
  // Side paths.
  kOthersMayRun,
  kOptions,
  kSettings,
  kRestoreTarget,
  kBackups,
  kMore,  // after a rescue
};

// Shown instead of the screen, which stays as it is.
enum class Overlay { kNone, kHelp, kLog, kDetails, kMenu };

// What the program was started with.
struct Setup {
  std::vector<std::string> data_directories;
  bool found_here = false;  // nobody named them: they lie in the usual places of this machine
  std::vector<std::string> disks;  // these only; none: whatever is found
  std::string secret_file;
  bool has_secret_file = false;  // It existed at the start.
  bool tpm = false;              // the machine has one
  bool secure_boot = false;
  std::string credential;   // path of the credential with the secret; empty without one
  std::string report_path;  // where a report is saved unless the operator says otherwise
  std::string after;        // disks are looked at once this file is there; at once when empty
  bool appliance = false;   // the machine is ours: power off and reboot instead of an exit
  const secret::AgeIdentity* key =
      nullptr;                 // for which input may be encrypted; null: there is none
  report::Medium output = {};  // standard output, where the next steps are printed at the end
};

// The settings of a plan: the resulting request, and what was typed for each option.
struct PlanForm {
  session::Request request;
  std::map<std::string, std::string> typed;
  bool restores_backup = false;
  std::optional<Place> base;  // as in Proposal
  std::string title;          // of the repair that was chosen, if one was
};

enum class TaskKind { kFind, kExamine, kPlan, kApply, kUndo, kSeal, kSave };

// The task that is running, or ran last.
struct Work {
  TaskKind kind = TaskKind::kFind;
  bool running = false;
  bool abandoned = false;  // stay where we are when it has ended
  std::string what;
  std::vector<session::StageTime> stages;
  std::optional<session::Stage> stage;
  std::uint64_t done = 0;
  std::uint64_t total = 0;
  std::int64_t began = 0;  // milliseconds
  // The rate is measured from the first progress of a pass over the data.
  std::int64_t measured_since = 0;
  std::uint64_t done_before = 0;
  std::optional<ActivityState> activity;

  // The stage reports no progress for this part of its work, such as a reconstruction.
  bool shows_activity() const { return activity && activity->total > 0 && done >= total; }

  // It changes the disk: no way back until it has ended.
  bool writes() const {
    return kind == TaskKind::kApply || kind == TaskKind::kUndo || kind == TaskKind::kSeal;
  }
};

// Where a screen was left, and found again by back.
struct Spot {
  std::optional<int> focus;  // nothing: on the default of the screen
  int scroll = 0;
};

// What the Secret screen asks for: the secret or its source, its path on another disk, the PIN of
// a sealed secret, or twice the PIN for a secret that is to be sealed.
enum class SecretStep { kSecret, kPath, kPin, kNewPin, kRepeatPin };

// What the Secret and Confirm screens are shown for.
enum class Purpose { kRescue, kUndo, kSeal };

struct Model : guide::Situation {
  Setup setup;
  Screen screen = Screen::kDisks;
  std::vector<Screen> history;  // where Back leads, the nearest last
  Purpose purpose = Purpose::kRescue;
  Overlay overlay = Overlay::kNone;
  std::map<Screen, Spot> spots;
  Spot overlay_spot;
  std::vector<Line> notice;
  std::deque<std::string> log;
  Work work;
  std::int64_t now = 0;  // milliseconds, of a clock that only goes forward

  bool has_written = false;  // An apply or undo has run, also a client's, or before starting over.
  bool is_claimed = false;   // The operator has used a secret, confirmed, or dismissed a client.

  // Disks
  std::optional<std::set<std::string>> devices;  // at the last scan
  bool wants_backup = false;  // "Restore a backup" was chosen before the disks were examined
  std::vector<bool> marks;    // of disks, or of data directories
  std::optional<Result<std::string>> sealed;  // where a secret is that the TPM may give away
  // Secret
  SecretStep step = SecretStep::kSecret;
  std::optional<disk::FoundDisk> secret_disk;
  std::string secret_path;
  secret::TypedText secret;
  bool shows_secret = false;
  bool declines_given_secret = false;  // the one that the program was started with
  bool may_lack_salt = false;          // the last secret was typed, and was no master secret
  std::int64_t secret_ends = 0;        // 0: not yet; else when a pause after Enter has lasted
  // Pasted, anywhere; what is no answer goes through `secret`, too.
  bool pasting = false;
  std::int64_t refused_until = 0;  // when the pause after a paste that is no answer has lasted
  int refused = 0;                 // pastes
  std::set<std::pair<Screen, std::size_t>> hidden_fields;  // pasted, and perhaps a secret
  int tries = 0;
  std::optional<session::PinTries> pin_tries;
  bool spend_last_try = false;     // a wrong PIN now locks the TPM, and that was said
  std::set<std::string> unlocked;  // the LUKS UUIDs whose keys the engine has
  bool is_unsealed = false;        // the engine has the secret from the TPM
  bool is_tpm_spent = false;       // it had it, and the TPM releases it once per boot
  bool is_key_restricted = false;  // it was sealed without a PIN, and a repair was refused for that
  bool has_tpm_refused = false;    // for another reason than the PIN
  SecretFrom to_seal;
  SecretBytes new_pin;
  // What happened
  ShortNames names;
  // Settings, Confirm
  PlanForm form;
  std::optional<Proposal> proposal;
  std::string typed_confirmation;
  // Done
  session::Outcome result;
  Status result_status;
  bool applied = false;      // result is of an apply
  bool undone = false;       // result is of an undo
  bool is_resuming = false;  // an interrupted rescue was undone, and has to be repeated
  std::string report_path;

  // How much of the body the console in charge shows; set after each drawing.
  int page = 10;
  int body_rows = 0;
  bool has_clipboard = true;  // that console can copy and paste
};

// ---- what is to be done ----

struct StartTask {
  Task task;
};
struct ForgetKeys {};
struct UseLines {};
struct UseScreen {};
struct Leave {
  host::AtEnd machine = host::AtEnd::kWait;
  int exit_code = 0;
};
using Effect = std::variant<StartTask, ForgetKeys, UseLines, UseScreen, Leave>;
using Effects = std::vector<Effect>;

// ---- what happens ----

// How long nothing may follow for something pasted to be complete, where the terminal does not
// tell: its lines follow each other at once, also over a slow line.
inline constexpr std::int64_t kQuietMilliseconds = 400;

// The wizard starts: it scans for disks.
Effects Begin(Model& model);
// The block devices that are there now. A change causes a new scan, or a warning before the write.
void SeeDevices(Model& model, const std::set<std::string>& devices);

// A key on the console in charge.
Effects Press(Model& model, const Key& key);
// The same by meaning, for line mode: a choice is taken; its box changes; a field gets a value; a
// command is given (ignored unless it is among Show(model).commands).
Effects Choose(Model& model, std::size_t choice);
Effects Mark(Model& model, std::size_t choice);
Effects Fill(Model& model, std::size_t field, std::string_view value);
Effects Do(Model& model, Action action);
// What was pasted is no answer: it is forgotten, and so is what follows at once.
void RefusePaste(Model& model, bool more_may_follow);
// This key came so soon after a refused paste that it is the rest of it.
bool BelongsToRefused(const Model& model, const Key& key);
// Something was read: the pause that ends a paste or a secret has not begun yet.
void BeginPauseAgain(Model& model);

Effects Hear(Model& model, Report report);
// Time passes; `model.now` was set.
Effects Tick(Model& model);
// When Tick has to be called at the latest; 0: not needed.
std::int64_t NextTick(const Model& model);

// A line for the log screen, from whatever source.
void Log(Model& model, std::string line);

// Of the last apply or undo; "refused" when there was none, unless nothing was to be done.
int ExitCodeOf(const Model& model);

// Whether a JSON-RPC client would take a secret, a decision or a result away from the operator.
bool IsClaimed(const Model& model);

View Show(const Model& model);
// What other consoles see while `owner` is in charge; `asking`: whether to take over.
View ShowMirror(const Model& model, std::string_view owner, bool asking);

}  // namespace rescue::tui
