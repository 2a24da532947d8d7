// Everything that can be asked of a plan, of a place, of a disk and its secret, one row each. From
// this table come the options of the command line, the fields of jobs and of JSON-RPC's params, the
// job's schema, the shell's completion and the manual page.
//
// To add an option: a member in Request (request.h) or in what it holds, a row in options.cc, and
// the code that acts on it.
#pragma once

#include "rescue/repair/pipeline/request.h"

namespace rescue::session {

// ---- where a value goes; the type says how it is written ----

struct OneOf {
  std::vector<std::string_view> words;
  std::function<void(std::size_t)> choose;  // by position in `words`
  std::size_t now = 0;
};
// A Name() for each value gives the words.
template <typename Into, typename T>
OneOf Choice(Into& into, std::initializer_list<T> values) {
  OneOf one;
  for (const T value : values) {
    if (value == into) one.now = one.words.size();
    one.words.push_back(Name(value));
  }
  one.choose = [&into, all = std::vector<T>(values)](std::size_t at) { into = all[at]; };
  return one;
}

// Refusals that are accepted by name.
struct Codes {
  std::vector<std::string_view> known;
  std::set<std::string>* accepted;
};
// A disk, named in one way, {"label": "..."}, kept as --disk takes it.
struct DiskName {
  std::string* selector;
};
// {"luks-uuid": "..."}, or {"uuid": "..."} of an unencrypted file system.
struct DiskUuid {
  std::string* uuid;
};

// The two options that decide the kind of a source: a text, and a flag.
struct SourceName {
  Source* source;
};
struct SourceMerges {
  Source* source;
};

using Slot =
    std::variant<bool*, std::optional<std::uint64_t>*, std::string*, std::vector<std::string>*,
                 OneOf, Codes, DiskName, DiskUuid, SourceName, SourceMerges>;

struct Option {
  // What it is said of, which is its heading in the help; a command takes some of these.
  enum Kind : unsigned {
    kOfJobs = 0,            // no command takes it
    kPlace = 1,             // what to work on
    kJournal = 1 << 1,      // where its undo journal lies
    kSecret = 1 << 2,       // where a secret comes from
    kUnlocking = 1 << 3,    // what else opens a disk
    kRefusals = 1 << 4,     // what is accepted by name
    kReading = 1 << 5,      // how much is read
    kOfPlan = 1 << 6,       // what is to change
    kBackup = 1 << 7,       // the same, from a backup
    kBackupPlace = 1 << 8,  // of these, where it lies
    kApproval = 1 << 9,     // which plan may be carried out
    // Besides:
    kForInitialize = 1 << 10,  // the command initialize takes it, too
    kForExperts = 1 << 11,     // only --help-all shows it
    kRestoreOnly = 1 << 12,    // of strategy restore
  };
  std::string_view name;   // --NAME on the command line; empty: only jobs have it
  std::string_view field;  // of a job; "backup.from" is in its object "backup"; empty: jobs lack it
  std::string_view value;  // what the help calls it; "" for flags and words
  unsigned kinds;
  std::string_view description;  // one line
  Slot (*slot)(Request& request);
  std::string_view field_help = {};  // of the field, when a job says it in another way
  std::string_view worst_case = {};  // of an option that overrides a refusal

  bool Is(unsigned any_of) const { return (kinds & any_of) != 0; }
  std::string Help() const;  // the description, with the worst case
};
std::span<const Option> AllOptions();

// "header:CODE", or a code of etcd::kAcceptable; kUsage "unknown-accept" names what can be
// accepted.
Status AcceptByName(std::string_view name, Request& request);

// Puts what was typed into a form where it belongs: "yes" for a flag, one of its words, a number,
// peer URLs with commas between them. Errors (kUsage) say what is wrong with it.
Status SetOption(const Slot& slot, std::string_view text);
// The same text of what is there.
std::string OptionText(const Slot& slot);

// ---- what is typed, checked while a form is being filled in ----

// Peer URLs separated by commas or blanks; none for an empty text. Errors: kUsage "bad-peer-url",
// also for a URL that only reaches the machine itself: the next members could not join there.
Result<std::vector<std::string>> ParsePeerUrls(std::string_view text);

// By how much the newest revision is raised: a whole number, 0 or nothing for not at all. Error:
// kUsage "bad-bump".
Result<std::uint64_t> ParseBump(std::string_view text);

}  // namespace rescue::session
