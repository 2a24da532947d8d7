// The program with which etcdlab/recording.py writes and checks recordings.
#include <fstream>
#include <sstream>

#include "tests/checks/decisions/condense.h"

namespace rescue::decisions {
namespace {

constexpr std::string_view kUsageText =
    "usage: condense-plays PLAY...                  prints a recording\n"
    "       condense-plays --check RECORDING PLAY   checks that the play has the same advice";

Result<Recording> ReadRecordingFile(const std::string& path) {
  const std::ifstream file(path);
  if (!file) return FailErrno("open", path, errno);
  std::ostringstream text;
  text << file.rdbuf();
  auto recording = ParseRecording(text.str());
  if (!recording) recording.error().Within(path);
  return recording;
}

Status RunCondense(std::span<char*> arguments) {
  const bool checks = !arguments.empty() && std::string_view(arguments.front()) == "--check";
  if (arguments.empty() || (checks && arguments.size() != 3)) {
    return Fail(ErrorKind::kUsage, "usage", std::string(kUsageText));
  }
  std::vector<Recording> files;
  for (const char* path : arguments.subspan(checks ? 1 : 0)) {
    ASSIGN_OR_RETURN(Recording file, ReadRecordingFile(path));
    files.push_back(std::move(file));
  }
  if (checks) return CheckSameAdvice(files[0], files[1]);
  ASSIGN_OR_RETURN(const Recording recording, Condense(files));
  fmt::print("{}", FormatRecording(recording));
  return {};
}

}  // namespace
}  // namespace rescue::decisions

int main(int argc, char** argv) {
  const rescue::Status status = rescue::decisions::RunCondense({argv + 1, argv + argc});
  if (!status) fmt::print(stderr, "{}\n", status.error().message);
  return status ? 0 : 1;
}
