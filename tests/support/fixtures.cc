#include "tests/support/fixtures.h"

#include <sys/xattr.h>

#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <system_error>

namespace rescue::testing {
namespace fs = std::filesystem;
namespace {

class MemoryReadableFile final : public ReadableFile {
 public:
  explicit MemoryReadableFile(std::shared_ptr<const Bytes> content)
      : content_(std::move(content)) {}
  std::uint64_t size() const override { return content_->size(); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    if (offset >= content_->size()) return std::size_t{0};
    const ByteView from = ByteView(*content_).subspan(static_cast<std::size_t>(offset));
    const std::size_t count = std::min(into.size(), from.size());
    std::copy_n(from.begin(), count, into.begin());
    return count;
  }

 private:
  std::shared_ptr<const Bytes> content_;
};

constexpr std::uintmax_t kRoom = 2ULL << 30;  // some tests at a time, 200 MB each at most

// Empty when none could be made.
fs::path MakeIn(const fs::path& folder) {
  std::string name = (folder / "etcd-rescue-test-XXXXXX").string();
  return ::mkdtemp(name.data()) == nullptr ? fs::path() : fs::path(name);
}

// The names in it are the test's own.
void RunShell(const std::string& command) {
  if (std::system(command.c_str()) != 0) throw std::runtime_error(command);  // NOLINT(cert-env33-c)
}

std::size_t Below(std::mt19937& random, std::size_t bound) { return random() % bound; }

void Mutate(Bytes& bytes, std::mt19937& random) {
  if (bytes.empty()) {
    bytes.push_back(std::byte{1});
    return;
  }
  const std::size_t at = Below(random, bytes.size());
  const std::size_t length = std::min(bytes.size() - at, 1 + Below(random, 16));
  const auto from = bytes.begin() + static_cast<std::ptrdiff_t>(at);
  const auto to = from + static_cast<std::ptrdiff_t>(length);
  switch (Below(random, 7)) {
    case 0:
      *from ^= static_cast<std::byte>(1U << Below(random, 8));
      break;
    case 1:
      *from = static_cast<std::byte>(random());
      break;
    case 2:
      std::fill(from, to, std::byte{0});
      break;
    case 3:
      std::fill(from, to, std::byte{0xff});
      break;
    case 4:
      bytes.erase(from, to);
      break;
    case 5: {
      const Bytes piece(from, to);
      bytes.insert(from, piece.begin(), piece.end());
      break;
    }
    default:
      std::swap(*from, bytes[Below(random, bytes.size())]);
  }
}

}  // namespace

TemporaryDirectory::TemporaryDirectory() {
  path_ = MakeIn("/dev/shm");
  // In memory, where there is room and user attributes work: elsewhere most of a test's time is
  // spent waiting for fsync.
  std::error_code error;
  if (path_.empty() || fs::space(path_, error).available < kRoom || error ||
      ::setxattr(path_.c_str(), "user.test", "", 0, 0) != 0) {
    fs::remove(path_, error);
    path_ = MakeIn(fs::temp_directory_path());
  }
  if (path_.empty()) throw std::system_error(errno, std::generic_category(), "mkdtemp");
  (void)::removexattr(path_.c_str(), "user.test");
}

TemporaryDirectory::~TemporaryDirectory() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

fs::path FixturePath(std::string_view relative) { return fs::path(RESCUE_FIXTURES) / relative; }

void UnpackArchive(const fs::path& archive, const fs::path& into) {
  RunShell("tar --sparse -xf '" + archive.string() + "' -C '" + into.string() + "'");
}

Unpacked::Unpacked(const std::string& name) {
  static std::map<std::string, TemporaryDirectory> originals;
  const auto [original, is_new] = originals.try_emplace(name);
  const fs::path& from = original->second.path();
  if (is_new) UnpackArchive(FixturePath("survivors/" + name + ".tar.xz"), from);
  RunShell("cp -a '" + from.string() + "/.' '" + directory.path().string() + "'");
}

std::uint64_t BytesReadBy(const std::function<void()>& work) {
  const auto total = [] {
    std::string name;
    std::uint64_t bytes = 0;
    if (!(std::ifstream("/proc/self/io") >> name >> bytes))
      throw std::runtime_error("no I/O counters");
    return bytes;
  };
  const std::uint64_t before = total();
  work();
  return total() - before;
}

std::string OutputOfBash(const std::string& script) {
  const TemporaryDirectory directory;
  WriteFileBytes(directory.path() / "script", AsBytes(script));
  RunShell(fmt::format("cd '{}' && {{ bash script > output 2> errors || true; }}",
                       directory.path().string()));
  return std::string(AsText(ReadFileBytes(directory.path() / "output")));
}

Bytes ReadFileBytes(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) throw std::runtime_error("cannot read " + path.string());
  Bytes bytes(fs::file_size(path));
  file.read(reinterpret_cast<char*>(bytes.data()), static_cast<std::streamsize>(bytes.size()));
  if (!file && !bytes.empty()) throw std::runtime_error("cannot read " + path.string());
  return bytes;
}

void WriteFileBytes(const fs::path& path, ByteView bytes) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file.write(reinterpret_cast<const char*>(bytes.data()),
             static_cast<std::streamsize>(bytes.size()));
  if (!file.flush()) throw std::runtime_error("cannot write " + path.string());
}

std::unique_ptr<ReadableFile> MemoryFile(Bytes content) {
  return MemoryFile(std::make_shared<const Bytes>(std::move(content)));
}

std::unique_ptr<ReadableFile> MemoryFile(std::shared_ptr<const Bytes> content) {
  return std::make_unique<MemoryReadableFile>(std::move(content));
}

// A prime, so that a sample meets every alignment.
constexpr std::uint64_t kSampledOneIn = 23;

void ForEveryTruncation(ByteView sample, const std::function<void(ByteView)>& decode) {
  Sample lengths(kSampledOneIn);
  for (std::size_t length = 0; length <= sample.size(); ++length) {
    if (lengths.SkipsNext()) continue;
    // A copy of exactly this length, so that the sanitizer sees any read past its end.
    const Bytes prefix(sample.begin(), sample.begin() + static_cast<std::ptrdiff_t>(length));
    decode(prefix);
  }
}

void ForRandomMutations(ByteView sample, std::uint32_t seed, int count,
                        const std::function<void(ByteView)>& decode,
                        const std::function<void(Bytes&)>& repair) {
  std::mt19937 random(seed);
  Sample mutations(kSampledOneIn);
  for (int i = 0; i < count; ++i) {
    Bytes damaged = ToBytes(sample);
    const std::size_t changes = 1 + Below(random, 4);
    for (std::size_t change = 0; change < changes; ++change) Mutate(damaged, random);
    if (mutations.SkipsNext()) continue;
    if (repair) repair(damaged);
    decode(damaged);
  }
}

}  // namespace rescue::testing
