// Private to this library: what the commands that only look have in common. A disk is looked at
// through a view.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/etcd/plan/comparison_json.h"
#include "rescue/etcd/plan/json.h"
#include "rescue/etcd/plan/listing_json.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/places.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/report/findings_text.h"
#include "rescue/repair/report/initialized.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {

// What a command found, in both forms. It is shown also when the command ends with an error.
struct Found {
  nlohmann::json document = nlohmann::json::object();
  report::TextLines lines;
  // These are printed one by one: before the lines, or into the list "keys" of the document.
  std::optional<etcd::KeyListing> keys;
  bool says_what_failed = false;  // so it stands also when something could not be read

  bool explains_failure =
      false;  // The lines say it all, so only the exit code is left of an error.

  void Take(const auto& value) {
    document = etcd::ToJson(value);
    lines = report::ToText(value);
  }
  void TakeAll(const auto& value) {
    document = report::ToJson(value);
    lines = report::ToText(value);
    says_what_failed = true;
  }
};

struct Looking {
  // Gives the stage's line.
  using Look = std::function<Result<std::string>(const datadir::Target&)>;

  session::Observer& observer;
  std::vector<session::Outcome> outcomes = std::vector<session::Outcome>(1);

  // Opens the only place that was named, or that there is, for `look`; closes it again. The
  // files of a running etcd are shown as of one moment.
  Status Into(PlaceWords words, Look look);
  // The same without a lock, for a `look` that copes with files that a running etcd changes.
  Status Beside(PlaceWords words, Look look);
  // A quick inspection. Unlike Into, it works beside a busy etcd with a database of any size.
  Result<etcd::Findings> InspectQuickly(PlaceWords words);
  session::BackupProgress Progress() const;
};

// Prints what `look` found, as JSON under `name`; the exit code. `has_written`: as in Finish.
int ShowFound(const PlaceWords& words, const char* name, bool has_written,
              const std::function<Status(Looking&, Found&)>& look);

enum class BackendReading {
  kAsItIs,
  kWhileRunning,  // takes no lock, and calls `look` again if that fails while etcd is writing
  kChecked,       // shows what `look` found in a torn database, and then fails
};

// The same of a file, or of the backend that etcd would use at its next start.
int LookAtBackend(const PlaceWords& words, const char* name,
                  const std::function<Status(const ReadableFile&, Found&)>& look,
                  BackendReading reading = BackendReading::kAsItIs);

// "" unless all that was named is one file.
std::string OnlyFile(const PlaceWords& words);

void AddRevision(CLI::App& command, std::uint64_t& revision, const char* help);

}  // namespace rescue::cli
