// etcd-rescue, which also writes the observations of its first diagnosis to the file that
// ETCD_RESCUE_OBSERVATIONS names, unless that exists.
#include <fstream>

#include "rescue/programs/toolbox/cli.h"
#include "rescue/repair/observe/observe.h"
#include "tests/checks/decisions/recording.h"

namespace {

void SaveObservations(const rescue::causes::Observations& observed) {
  const char* const path = std::getenv("ETCD_RESCUE_OBSERVATIONS");
  if (path == nullptr) return;
  std::ofstream(path, std::ios::noreplace) << rescue::decisions::FormatObservations(observed);
}

}  // namespace

int main(int argc, char** argv) {
  rescue::observe::SetListener(SaveObservations);
  return rescue::cli::Main(argc, argv, "");
}
