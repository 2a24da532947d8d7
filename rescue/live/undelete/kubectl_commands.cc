#include "rescue/live/undelete/kubectl_commands.h"

namespace rescue::undelete {
namespace {

// Escapes everything but ASCII, so that the command stays one printable line.
std::string AsciiJson(const nlohmann::json& value) {
  return value.dump(-1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
}

std::string ObjectArguments(const kubernetes::ObjectKey& name) {
  const std::string object = ShellWord(name.resource + "/" + name.name);
  return name.space.empty() ? object : fmt::format("{} -n {}", object, ShellWord(name.space));
}

}  // namespace

std::string MergePatchCommand(const kubernetes::ObjectKey& name, const nlohmann::json& patch) {
  return fmt::format("kubectl patch {} --type=merge -p {}", ObjectArguments(name),
                     ShellWord(AsciiJson(patch)));
}

std::string ReleaseVolumeCommand(std::string_view volume, const std::string& claim_uid) {
  const std::string patch =
      fmt::format(R"([{{"op":"test","path":"/spec/claimRef/uid","value":{}}},)"
                  R"({{"op":"remove","path":"/spec/claimRef/uid"}}])",
                  AsciiJson(claim_uid));
  return fmt::format("kubectl patch pv {} --type=json -p {}", ShellWord(volume), ShellWord(patch));
}

std::string AdoptCommand(const kubernetes::ObjectKey& name, std::span<const NewOwner> owners) {
  std::string quoted;
  std::string text = R"({"metadata":{"ownerReferences":[)";  // not quoted yet
  for (const NewOwner& owner : owners) {
    if (&owner != owners.data()) text += ',';
    if (!owner.look_up) {
      text += AsciiJson(owner.reference);
      continue;
    }
    nlohmann::json rest = owner.reference;
    rest.erase("uid");
    quoted += fmt::format(R"-({}"$(kubectl get {} -o 'jsonpath={{.metadata.uid}}')")-",
                          ShellWord(text + R"({"uid":")"), ObjectArguments(*owner.look_up));
    text = "\"," + AsciiJson(rest).substr(1);
  }
  return fmt::format("kubectl patch {} --type=merge -p {}{}", ObjectArguments(name), quoted,
                     ShellWord(text + "]}}"));
}

}  // namespace rescue::undelete
