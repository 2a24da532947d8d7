#include "rescue/etcd/kubernetes/types.h"

#include <unordered_map>

#include "rescue/etcd/kubernetes/key.h"
#include "rescue/etcd/kubernetes/object.h"

namespace rescue::kubernetes {
namespace {

constexpr std::string_view kTypes =
#include "rescue/etcd/kubernetes/types.inc"
    ;
// The status fields that rules.cc reads, in the format of types.inc. Other status fields are skipped.
constexpr std::string_view kStatusTypes = R"(
status:Condition 1type:s 2status:s 6message:s
status:batch/v1.Job 1conditions[status:Condition
status:v1.Namespace 1phase:s 2conditions[status:Condition
status:v1.PersistentVolume 1phase:s
status:v1.Pod 1phase:s
)";

}  // namespace

std::optional<std::string_view> FieldsOf(std::string_view message) {
  static const auto kLines = [] {
    std::unordered_map<std::string_view, std::string_view> lines;
    for (const std::string_view table : {kTypes, kStatusTypes}) {
      for (std::string_view rest = table.substr(1); !rest.empty();) {
        const std::string_view line = rest.substr(0, rest.find('\n'));
        rest.remove_prefix(line.size() + 1);
        const std::size_t end = std::min(line.find(' '), line.size());
        lines.emplace(line.substr(0, end), line.substr(end));
      }
    }
    return lines;
  }();
  const auto found = kLines.find(message);
  return found == kLines.end() ? std::nullopt : std::optional(found->second);
}

std::optional<FieldType> FindFieldType(std::string_view fields, std::uint32_t number) {
  const std::string wanted = fmt::format(" {}", number);
  std::size_t at = fields.find(wanted);
  while (at != std::string_view::npos &&
         std::string_view("0123456789").contains(fields[at + wanted.size()])) {
    at = fields.find(wanted, at + 1);
  }
  if (at == std::string_view::npos) return std::nullopt;
  std::string_view word = fields.substr(at + wanted.size());
  word = word.substr(0, word.find(' '));
  const std::size_t kind = word.find_first_of(":[{");
  FieldType field{word.substr(0, kind), word[kind], word.substr(kind + 1)};
  field.keeps_zero = field.type.ends_with('!');
  if (field.keeps_zero) field.type.remove_suffix(1);
  return field;
}

std::string KindOfResource(std::string_view resource, bool is_plural) {
  static const std::string kLowerTypes = LowerCase(std::string(kTypes));
  const std::string singular = Singular(resource);
  const std::size_t at = kLowerTypes.find("." + singular + " 1metadata");
  if (at == std::string::npos || singular.empty() ||
      (resource.contains('.') && !resource.ends_with(".k8s.io"))) {
    return std::string(resource);
  }
  const std::string_view kind = kTypes.substr(at + 1, singular.size());
  if (!is_plural) return std::string(kind);
  // The plural may change the last letter.
  const std::size_t stem = kind.size() - 1;
  return fmt::format("{}{}", kind.substr(0, stem),
                     resource.substr(0, resource.find('.')).substr(stem));
}

}  // namespace rescue::kubernetes
