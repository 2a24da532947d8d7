// For the tests of the commands that read backups.
#pragma once

#include "rescue/etcd/backup/store_testing.h"
#include "rescue/programs/toolbox/run_program_testing.h"

namespace rescue::cli::testing {

struct Answer {
  int status = 0;
  nlohmann::json document;
};
inline Answer Ask(std::vector<std::string> words) {
  words.emplace_back("--json");
  const auto ran = RunProgram(words);
  return {ran.status, Parsed(ran)};
}

// Two deltas on a full; ends at revision 61.
inline void Fill(backup::testing::StoreFolder& folder) {
  const auto history = backup::testing::SampleHistory(60);
  folder.Full(history, 20, 100, /*held=*/22);
  folder.Delta(history, 21, 40, 101);
  folder.Delta(history, 41, 61, 102);
  folder.File("etcd/v2/README.txt", AsBytes("x"));
}

}  // namespace rescue::cli::testing
