#include "rescue/repair/store/remote_files.h"

#include <fcntl.h>
#include <sys/wait.h>

#include <mutex>

#include "rescue/common/base/unique_fd.h"
#include "rescue/repair/store/pipe_protocol.h"
#include "rescue/repair/store/read_json.h"

namespace rescue::store {
namespace {

using nlohmann::json;

// In the appliance a service reads stores, because the one that has the disks has no network; it
// waits at these pipes.
constexpr const char* kService = "/run/etcd-rescue-store";

Result<ReaderPipes> ReachReader(const std::function<Result<ReaderPipes>()>& start) {
  if (::access(kService, F_OK) != 0 && start) return start();
  ReaderPipes pipes;
  pipes.ask = UniqueFd(::open(JoinPath(kService, "ask").c_str(), O_WRONLY | O_CLOEXEC));
  pipes.answers = UniqueFd(::open(JoinPath(kService, "answer").c_str(), O_RDONLY | O_CLOEXEC));
  if (pipes.ask && pipes.answers) return pipes;
  if (errno != ENOENT) return FailErrno("open", kService, errno);
  return Fail(ErrorKind::kOther, "io", "read the object store: this machine has no network",
              "boot the rescue image with the credential etcd-rescue.store-secret");
}

// Each piece is [text, is_option, needs_options].
Prose ReadHint(const json& list) {
  constexpr std::size_t kMostPieces = 32;
  std::vector<Prose::Piece> pieces;
  for (const json& piece : list) {
    if (pieces.size() == kMostPieces) break;
    pieces.push_back({Printable(piece.at(0).get<std::string>(), 1000), piece.at(1).get<bool>(),
                      piece.at(2).get<bool>()});
  }
  return Prose(pieces);
}

Status FailAs(const json& error) {
  const int kind = error.at("kind").get<int>();
  const bool known = kind > 0 && kind <= static_cast<int>(ErrorKind::kVerificationFailed);
  return Fail(known ? static_cast<ErrorKind>(kind) : ErrorKind::kOther,
              error.at("code").get<std::string>(),
              Printable(error.at("message").get<std::string>(), 1000), ReadHint(error.at("hint")));
}

}  // namespace

class RemoteFiles::Reader {
 public:
  explicit Reader(ReaderPipes pipes)
      : ask_(std::move(pipes.ask)), answers_(std::move(pipes.answers)), process_(pipes.process) {}
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() {
    ask_ = {};
    // Until it has ended: the next one opens the same pipes.
    Bytes rest(kLargestRead);
    while (answers_ && ::read(answers_.get(), rest.data(), rest.size()) > 0) continue;
    if (process_ > 0) (void)::waitpid(process_, nullptr, 0);
  }

  Result<std::string> Tell(std::string_view text) {
    if (!WriteText(ask_.get(), /*failed=*/false, text)) return Ended();
    std::string answer;
    RETURN_IF_ERROR(TakeAnswer([&](std::size_t size) {
      answer.resize(size);
      return std::as_writable_bytes(std::span(answer));
    }));
    return answer;
  }

  // Fills `into` but for the end of the object.
  Result<std::size_t> Read(std::size_t object, std::uint64_t offset, std::span<std::byte> into) {
    const std::scoped_lock lock(mutex_);
    std::size_t done = 0;
    while (done < into.size()) {
      const auto wanted = std::min<std::size_t>(into.size() - done, kLargestRead);
      const PipeRequest request{PipeRequest::kRead, static_cast<std::uint32_t>(object),
                                offset + done, static_cast<std::uint32_t>(wanted)};
      if (!WriteTo(ask_.get(), BytesOf(request))) return Ended();
      std::size_t got = 0;
      RETURN_IF_ERROR(TakeAnswer([&](std::size_t size) {
        got = std::min(size, wanted);
        return into.subspan(done, got);
      }));
      if (got == 0) break;
      done += got;
    }
    return done;
  }

  void WillRead(std::size_t object) {
    const std::scoped_lock lock(mutex_);
    (void)WriteTo(ask_.get(), BytesOf(PipeRequest{PipeRequest::kWillRead,
                                                  static_cast<std::uint32_t>(object), 0, 0}));
  }

 private:
  static std::unexpected<Error> Ended() {
    return Fail(ErrorKind::kOther, "io",
                "read the object store: the reader process exited unexpectedly",
                "run the command again");
  }

  // `place(size)` is where the bytes go.
  template <typename Place>
  Status TakeAnswer(Place place) {
    Reply head{};
    if (!ReadAll(answers_.get(), std::as_writable_bytes(std::span(&head, 1))) ||
        head.size > kLargestText) {
      return Ended();
    }
    if (head.failed == 0) {
      const std::span<std::byte> into = place(head.size);
      return into.size() == head.size && ReadAll(answers_.get(), into) ? Status() : Ended();
    }
    std::string text(head.size, '\0');
    if (!ReadAll(answers_.get(), std::as_writable_bytes(std::span(text)))) return Ended();
    return ReadJson(text, FailAs);
  }

  std::mutex mutex_;
  UniqueFd ask_;
  UniqueFd answers_;
  pid_t process_;
};

namespace {

class RemoteFile final : public ReadableFile {
 public:
  RemoteFile(std::shared_ptr<RemoteFiles::Reader> reader, std::size_t number, std::uint64_t size)
      : reader_(std::move(reader)), number_(number), size_(size) {}
  std::uint64_t size() const override { return size_; }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    if (offset >= size_) return std::size_t{0};
    return reader_->Read(number_, offset,
                         into.first(std::min<std::uint64_t>(into.size(), size_ - offset)));
  }

 private:
  std::shared_ptr<RemoteFiles::Reader> reader_;
  std::size_t number_;
  std::uint64_t size_;
};

std::unexpected<Error> NotThere(std::string_view path) {
  return Fail(ErrorKind::kUsage, "not-found",
              fmt::format("open {}: object not found", Printable(path)));
}

}  // namespace

Result<std::unique_ptr<RemoteFiles>> RemoteFiles::Open(
    const Access& access, const std::function<Result<ReaderPipes>()>& start) {
  auto files = std::unique_ptr<RemoteFiles>(new RemoteFiles);
  ASSIGN_OR_RETURN(ReaderPipes pipes, ReachReader(start));
  files->reader_ = std::make_shared<Reader>(std::move(pipes));
  ASSIGN_OR_RETURN(const std::string listing, files->reader_->Tell(ToText(access)));
  RETURN_IF_ERROR(
      ReadJson(listing, [&](const json& document) { return files->TakeListing(document); }));
  return files;
}

Status RemoteFiles::TakeListing(const json& document) {
  only_ = document.value("only", "");
  notes_ = document.value("notes", notes_);
  folders_[""];
  for (const json& object : document.at("objects")) {
    const auto path = object.at(2).get<std::string>();
    if (!IsCleanPath(path) || path.empty() || folders_.contains(path) || files_.contains(path))
      continue;
    files_[path] = {object.at(0).get<std::size_t>(), object.at(1).get<std::uint64_t>()};
    // A folder that is there was entered into the one above it when it was made.
    std::string name = path;
    for (bool is_new = true; is_new; name = ParentPath(name)) {
      const std::string folder = ParentPath(name);
      is_new = !folders_.contains(folder);
      folders_[folder].push_back(
          {LastName(name), name == path ? FileType::kRegular : FileType::kDirectory});
    }
  }
  for (auto& [path, entries] : folders_) std::ranges::sort(entries, {}, &DirectoryEntry::name);
  return {};
}

Result<std::unique_ptr<ReadableFile>> RemoteFiles::Open(std::string_view path) const {
  const auto found = files_.find(path);
  if (found == files_.end()) return NotThere(path);
  return std::make_unique<RemoteFile>(reader_, found->second.first, found->second.second);
}

Result<FileStatus> RemoteFiles::Stat(std::string_view path) const {
  if (const auto file = files_.find(path); file != files_.end()) {
    return FileStatus{.type = FileType::kRegular, .size = file->second.second, .attributes = {}};
  }
  if (!folders_.contains(path)) return NotThere(path);
  return FileStatus{.type = FileType::kDirectory, .attributes = {}};
}

Result<std::vector<DirectoryEntry>> RemoteFiles::List(std::string_view path) const {
  const auto found = folders_.find(path);
  if (found == folders_.end()) return NotThere(path);
  return found->second;
}

void RemoteFiles::WillRead(std::span<const std::string> paths) const {
  for (const std::string& path : paths) {
    if (const auto file = files_.find(path); file != files_.end()) {
      reader_->WillRead(file->second.first);
    }
  }
}

}  // namespace rescue::store
