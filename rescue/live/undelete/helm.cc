#include "rescue/live/undelete/helm.h"

#include <zlib.h>

#include "rescue/common/base/json.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

// A record has at most 1 MiB, and charts compress by a factor of about 10.
constexpr std::size_t kMaxReleaseSize = 64 * kMiB;
constexpr std::size_t kMaxReleaseDepth = 200;
constexpr int kGzipWindow = MAX_WBITS + 16;

bool IsReleaseRecord(const json& object) {
  return LabelOf(object, "owner") == "helm" && IsReleaseRecordName(TextAt(object, "metadata.name"));
}

std::optional<std::string> Gunzip(ByteView packed) {
  z_stream stream{};
  if (inflateInit2(&stream, kGzipWindow) != Z_OK) return std::nullopt;
  stream.next_in = reinterpret_cast<const Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  std::string text;
  int result = Z_OK;
  while (result == Z_OK && text.size() < kMaxReleaseSize) {
    text.resize(text.size() + 64 * kKiB);
    stream.next_out = reinterpret_cast<Bytef*>(text.data()) + stream.total_out;
    stream.avail_out = static_cast<uInt>(text.size() - stream.total_out);
    result = ::inflate(&stream, Z_NO_FLUSH);
  }
  text.resize(stream.total_out);
  ::inflateEnd(&stream);
  return result == Z_STREAM_END ? std::optional(std::move(text)) : std::nullopt;
}

std::optional<Bytes> Gzip(std::string_view text) {
  z_stream stream{};
  if (deflateInit2(&stream, Z_BEST_COMPRESSION, Z_DEFLATED, kGzipWindow, MAX_MEM_LEVEL,
                   Z_DEFAULT_STRATEGY) != Z_OK) {
    return std::nullopt;
  }
  Bytes packed(::deflateBound(&stream, text.size()));
  stream.next_in = reinterpret_cast<const Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const int result = ::deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  ::deflateEnd(&stream);
  return result == Z_STREAM_END ? std::optional(std::move(packed)) : std::nullopt;
}

std::optional<std::string> WithStatusDeployed(std::string_view encoded) {
  const auto packed = ParseBase64(encoded);
  const auto text = packed ? Gunzip(*packed) : std::nullopt;
  if (!text) return std::nullopt;
  auto release = ParseJson(*text, kMaxReleaseDepth);
  json* const info = release ? FindField(*release, "info") : nullptr;
  if (info == nullptr || !info->is_object()) return std::nullopt;
  (*info)["status"] = "deployed";
  (*info)["description"] = "Restored after an uninstall";
  info->erase("deleted");
  const auto repacked = Gzip(release->dump());
  return repacked ? std::optional(ToBase64(*repacked)) : std::nullopt;
}

}  // namespace

bool IsReleaseRecordName(std::string_view name) { return name.contains("sh.helm.release.v1."); }

std::string ReleaseOf(const json& object) {
  return IsReleaseRecord(object) ? LabelOf(object, "name")
                                 : AnnotationOf(object, "meta.helm.sh/release-name");
}

bool IsUninstalledRelease(const json& object) {
  return IsReleaseRecord(object) && LabelOf(object, "status").starts_with("uninstall");
}

bool IsSupersededRelease(const json& object) {
  return IsReleaseRecord(object) && LabelOf(object, "status") == "superseded";
}

bool MarkDeployed(json& record) {
  // A Secret adds a second layer of base64.
  const bool is_secret = TextAt(record, "kind") == "Secret";
  std::string encoded = TextAt(record, "data.release");
  if (is_secret) encoded = AsText(ParseBase64(encoded).value_or(Bytes()));
  const auto deployed = IsReleaseRecord(record) ? WithStatusDeployed(encoded) : std::nullopt;
  if (!deployed) return false;
  record["data"]["release"] = is_secret ? ToBase64(AsBytes(*deployed)) : *deployed;
  record["metadata"]["labels"]["status"] = "deployed";
  return true;
}

}  // namespace rescue::kubernetes
