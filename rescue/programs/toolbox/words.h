// What each command is called and does. What can be said to one is a struct of its own beside the
// code that runs it, made of the parts that are here.
#pragma once

#include <CLI/CLI.hpp>

#include "rescue/repair/unattended/job.h"

namespace rescue::cli {

// What was typed, as it was parsed.
struct Typed {
  const CLI::App& program;
  std::vector<std::string> words;  // without the program's name
};

struct Command {
  const char* name;      // "snapshot save": in two words
  const char* help;      // one line; "" for one that no help lists
  const char* examples;  // below the options
  // Declares the options; what it gives runs the command with them, for its exit code.
  std::function<int(const Typed&)> (*declare)(CLI::App& command);
};

// For a struct with `void Declare(CLI::App&)` and `int Run(const Typed&) const`.
template <typename Options>
std::function<int(const Typed&)> Own(CLI::App& command) {
  const auto options = std::make_shared<Options>();
  options->Declare(command);
  return [options](const Typed& typed) { return options->Run(typed); };
}

// Each stands in the file of its name.
extern const Command kDiagnoseCommand, kInspectCommand, kPlanCommand, kApplyCommand, kVerifyCommand,
    kUndoCommand, kRejoinCommand, kNextCommand, kReportCommand, kCheckCommand, kDeletedCommand,
    kHashCommand, kStatusCommand, kMembersCommand, kKeysCommand, kCompareCommand, kBackupsCommand,
    kSnapshotSaveCommand, kInitializeCommand, kWizardCommand, kDisksCommand, kReadStoreCommand,
    kRunCommand, kServeCommand, kSealSecretCommand, kDeriveKeyCommand;

inline constexpr const char* kOutput = "Output";
// The group of the options that are declared after this; those for experts only --help-all shows.
inline constexpr std::string_view kForExperts = "for experts: ";
inline void Group(CLI::App& command, const std::string& name, bool for_experts = false) {
  command.option_defaults()->group(for_experts ? std::string(kForExperts) + name : name);
}

// An option that takes one of a few words.
CLI::Option* AddChoice(CLI::App& command, const std::string& name, const session::OneOf& one,
                       const std::string& help);

// What was said by the options of session::AllOptions(), and how the answer is given.
struct PlaceWords {
  session::Request request;  // what is the same for all places; it has a disk
  // None, or one for each place (directories first).
  std::vector<std::string> directories;
  std::vector<std::string> disks;            // "auto": the only state disk
  std::vector<std::string> log_directories;  // '' where the place itself says it
  std::vector<std::string> secrets;          // one for all disks, or one for each, in their order
  std::vector<std::string> accept;           // as session::AcceptByName takes them
  bool json = false;
  bool verbose = false;
  std::string progress;  // "json", or ""

  PlaceWords();
  // The options of these kinds (session::Option::Kind).
  void Add(CLI::App& command, unsigned kinds);
  void AddProgress(CLI::App& command);
  // What every command takes that works on a place. `with_file`: the path may also be that of a
  // snapshot or a backend.
  void Declare(CLI::App& command, bool with_file = false);
};

}  // namespace rescue::cli
