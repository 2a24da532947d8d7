#include "rescue/common/base/file.h"

#include <filesystem>
#include <ranges>

namespace rescue {

Status FileSystem::Exchange(std::string_view first, std::string_view second) {
  return Fail(
      ErrorKind::kRefused, "unsupported",
      fmt::format("exchange {} and {}: this file system does not support an atomic exchange",
                  Printable(first), Printable(second)),
      "use a file system that supports an atomic exchange, such as ext4, XFS or Btrfs");
}

std::optional<std::vector<ByteRange>> FindDifferences(const std::optional<FileVersion>& one,
                                                      const std::optional<FileVersion>& other) {
  if (!one || !other || one->stamp != other->stamp) return std::nullopt;
  std::vector<ByteRange> ranges = one->edited;
  std::ranges::copy(other->edited, std::back_inserter(ranges));
  return ranges;
}

bool IsSameVersion(const std::optional<FileVersion>& one, const std::optional<FileVersion>& other) {
  const auto differences = FindDifferences(one, other);
  return differences && differences->empty();
}

Result<Bytes> ReadExactly(const ReadableFile& file, std::uint64_t offset, std::uint64_t count) {
  // Checked before the allocation: the count may come from a damaged file.
  if (offset > file.size() || count > file.size() - offset) {
    return Fail(ErrorKind::kDataDamaged, "out-of-file",
                fmt::format("read {} bytes at offset {}: the file has only {}", count, offset,
                            Plural(file.size(), "# byte", "# bytes")));
  }
  Bytes bytes(static_cast<std::size_t>(count));
  ASSIGN_OR_RETURN(const std::size_t got, file.ReadAt(offset, bytes));
  if (got != bytes.size()) {
    return Fail(ErrorKind::kOther, "io",
                fmt::format("read {} bytes at offset {}: short read of {}", count, offset,
                            Plural(got, "# byte", "# bytes")));
  }
  return bytes;
}

bool IsDestroyed(const ReadableFile& file, const ByteRange& range) {
  return std::ranges::any_of(file.destroyed(),
                             [&](const ByteRange& destroyed) { return destroyed.Overlaps(range); });
}

Result<Bytes> ReadWhole(const FileView& view, std::string_view path, std::uint64_t limit) {
  ASSIGN_OR_RETURN(const auto file, view.Open(path));
  if (file->size() > limit) {
    return Fail(ErrorKind::kDataDamaged, "too-large",
                fmt::format("read {}: the file is larger than the limit of {}", Printable(path),
                            FormatSize(limit)));
  }
  auto bytes = ReadExactly(*file, 0, file->size());
  if (!bytes) return Fail(std::move(bytes.error().Within(Printable(path))));
  return bytes;
}

Result<bool> Exists(const FileView& view, std::string_view path) {
  const auto status = view.Stat(path);
  if (status) return true;
  if (IsNotFound(status.error())) return false;
  return Fail(status.error());
}

bool IsNotFound(const Error& error) { return error.code == "not-found"; }
bool IsReadError(const Error& error) { return error.code == "io" || error.code == "permission"; }

std::string JoinPath(std::string_view directory, std::string_view name) {
  if (directory.empty()) return std::string(name);
  if (name.empty()) return std::string(directory);
  return fmt::format("{}/{}", directory, name);
}

std::string ParentPath(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? std::string() : std::string(path.substr(0, slash));
}

std::string CleanPath(std::string_view path) {
  std::string clean = std::filesystem::path(path).lexically_normal().relative_path().string();
  if (clean.ends_with('/')) clean.pop_back();
  return clean == "." ? std::string() : clean;
}

std::string LastName(std::string_view path) {
  return std::string(path.substr(path.rfind('/') + 1));
}

bool IsCleanPath(std::string_view path) {
  return path.empty() || std::ranges::none_of(path | std::views::split('/'), [](auto part) {
           const std::string_view name(part);
           return name.empty() || name == "." || name == ".." || name.contains('\0');
         });
}

Status CheckPath(std::string_view path) {
  if (IsCleanPath(path)) return {};
  return Fail(ErrorKind::kRefused, "bad-path",
              fmt::format("invalid path {}: it must be a relative path inside the directory",
                          Printable(path)));
}

}  // namespace rescue
