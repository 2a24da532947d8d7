#include "rescue/advice/node/layout.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

using nlohmann::json;

constexpr std::uint64_t kMaxStateBytes = std::uint64_t{64} * 1024;  // a real one has about 100
constexpr std::string_view kPath = "constellation/node_state.json";
constexpr std::string_view kConsequence =
    "the node will stop during boot and will not rejoin; restore node_state.json from a backup";

// Go's encoding/json finds fields without regard to case. Null: there is none.
json FindField(const json& object, std::string_view lower_name) {
  for (const auto& [name, value] : object.items()) {
    if (LowerCase(name) == lower_name) return value;
  }
  return nullptr;
}

std::string SaltProblem(const json& state) {
  const json salt = FindField(state, "measurementsalt");
  if (salt.is_null()) return "has no measurement salt";
  const auto bytes = salt.is_string() ? ParseBase64(salt.get<std::string>()) : std::nullopt;
  if (!bytes) return "has a measurement salt that is not valid base64";
  if (bytes->size() == kMeasurementSaltBytes) return {};
  return fmt::format("has a measurement salt of {} instead of {}",
                     Plural(bytes->size(), "# byte", "# bytes"), kMeasurementSaltBytes);
}

bool IsControlPlane(const std::string& role) {
  const std::string lower = LowerCase(role);
  return lower == "controlplane" || lower == "control-plane";
}

}  // namespace

Result<NodeState> ReadNodeState(const FileView& volume, const Layout& layout) {
  NodeState state;
  if (!layout.host.kind->checks_disk) return state;
  const auto complain = [&](std::string_view problem) {
    state.problems.push_back(fmt::format("{} {}: {}", kPath, problem, kConsequence));
    state.stops_boot = true;
    return state;
  };

  const auto bytes = ReadWhole(volume, kPath, kMaxStateBytes);
  if (!bytes && IsNotFound(bytes.error())) return complain("is missing");
  state.present = true;
  if (!bytes && bytes.error().kind == ErrorKind::kDataDamaged) {
    return complain("is not a small regular file");
  }
  if (!bytes) return Fail(bytes.error());
  const auto parsed = ParseJson(AsText(*bytes));
  if (!parsed || !parsed->is_object()) return complain("is not a JSON object");
  const json& value = *parsed;
  if (const std::string problem = SaltProblem(value); !problem.empty()) return complain(problem);

  state.role = Printable(TextAt(FindField(value, "role"), ""), 40);
  if (!IsControlPlane(state.role)) {
    state.problems.push_back(fmt::format(
        "{} has the role \"{}\", so this is not a control plane node: is this the right disk?",
        kPath, state.role));
  }
  return state;
}

}  // namespace rescue::node
