#include "rescue/live/local/container_state.h"

#include "rescue/common/base/json.h"

namespace rescue::live {

ContainerState ReadContainerState(const FileView& root, const node::Layout& layout) {
  if (LastName(layout.manifest) != "config.v2.json") return {};
  const auto text = ReadWhole(root, layout.manifest, 16 * kMiB);
  const auto document = ParseJson(text ? AsText(*text) : std::string_view());
  if (!document) return {};
  ContainerState state{.is_restarting = ValueAt(*document, "/State/Restarting") == true,
                       .failure = {}};
  const nlohmann::json& code = ValueAt(*document, "/State/ExitCode");
  // Higher codes stand for a signal, which `docker stop` also sends.
  constexpr int kLastExitCode = 128;
  if (ValueAt(*document, "/State/OOMKilled") == true) {
    state.failure = "the container was killed for lack of memory";
  } else if (const std::string error = TextAt(*document, "/State/Error"); !error.empty()) {
    state.failure = "the container could not be started: " + Printable(error, 200);
  } else if (code.is_number_integer() && code != 0 &&
             (code <= kLastExitCode || state.is_restarting)) {
    state.failure = fmt::format("the container exited with status {}", code.dump());
  }
  return state;
}

}  // namespace rescue::live
