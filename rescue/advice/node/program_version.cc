#include "rescue/advice/node/program_version.h"

namespace rescue::node {
namespace {

// All modules of etcd are released together, and the server depends on this one.
constexpr std::string_view kModuleLine = "\ndep\tgo.etcd.io/etcd/api/v3\tv";
constexpr std::size_t kMaxVersionLength = 16;
constexpr std::size_t kChunkSize = std::size_t{1} << 20;
constexpr std::uint64_t kMaxProgramSize = std::uint64_t{256} << 20;

}  // namespace

std::string ReadEtcdVersion(const FileView& view, std::string_view path) {
  const auto file = view.Open(path);
  if (!file || (*file)->size() > kMaxProgramSize) return {};
  // Chunks overlap, so a line that starts in one chunk is complete in it.
  std::string chunk(kChunkSize + kModuleLine.size() + kMaxVersionLength, '\0');
  for (std::uint64_t offset = 0; offset < (*file)->size(); offset += kChunkSize) {
    const auto count = (*file)->ReadAt(offset, std::as_writable_bytes(std::span(chunk)));
    if (!count) return {};
    const std::string_view text(chunk.data(), *count);
    const std::size_t found = text.find(kModuleLine);
    if (found >= kChunkSize) continue;
    const std::string_view version = text.substr(found + kModuleLine.size(), kMaxVersionLength);
    return std::string(version.substr(0, version.find_first_not_of("0123456789.")));
  }
  return {};
}

}  // namespace rescue::node
