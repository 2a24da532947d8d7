// The command `run`: it reads a job file, carries it out, and shows the result.
#pragma once

#include "rescue/programs/shared/service.h"

namespace rescue::cli {

struct JobOptions {
  ServiceOptions service;
  std::vector<std::string> files;  // the first that exists is read; "-" is standard input
  std::chrono::seconds wait_for_disk{0};
  std::optional<std::string> secret = {};  // as --secret; it overrides the job's
  bool json = false;
  bool json_progress = false;
};

// `files` is as in JobOptions, and must not be empty. Error: kUsage "bad-job".
Result<Bytes> ReadJobFile(const std::vector<std::string>& files);

// Returns the exit code.
int RunJobFile(const JobOptions& options);

}  // namespace rescue::cli
