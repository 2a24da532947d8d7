#include "rescue/live/store_reader/remote_files.h"

#include <fcntl.h>
#include <grp.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <csignal>

#include "rescue/common/base/unique_fd.h"
#include "rescue/live/store_reader/fetcher.h"

namespace rescue::store {
namespace {

using nlohmann::json;

// In the appliance a service reads stores, because the one that has the disks has no network; it
// waits at these pipes.
constexpr const char* kService = "/run/etcd-rescue-store";

// What the two processes say to each other. Texts are a length and that many bytes.
//
// After the first text (access) and its answer (the list), any number of these.
struct PipeRequest {
  enum Kind : std::uint8_t { kRead, kWillRead };
  ul32 kind;
  ul32 object;  // by its number in the list
  ul64 offset;
  ul32 size;  // at most kLargestRead
};
inline constexpr std::uint32_t kLargestRead = 1 << 20;
// The answer to a read: as many bytes as this says, or an error's text.
struct Reply {
  ul32 failed;
  ul32 size;
};
inline constexpr std::uint32_t kLargestText = 256 << 20;

// False at the end of the pipe, or when it breaks.
bool ReadAll(int fd, std::span<std::byte> into) {
  return ReadFrom(fd, into) == static_cast<ssize_t>(into.size());
}

bool WriteText(int fd, bool failed, std::string_view text) {
  const Reply head{failed ? 1U : 0U, static_cast<std::uint32_t>(text.size())};
  return WriteTo(fd, BytesOf(head)) && WriteTo(fd, AsBytes(text));
}

Status FailAs(const json& error) {
  const int kind = error.at("kind").get<int>();
  const bool known = kind > 0 && kind <= static_cast<int>(ErrorKind::kVerificationFailed);
  return Fail(known ? static_cast<ErrorKind>(kind) : ErrorKind::kOther,
              error.at("code").get<std::string>(),
              Printable(error.at("message").get<std::string>(), 1000),
              Printable(error.at("hint").get<std::string>(), 1000));
}

}  // namespace

class RemoteFiles::Reader {
 public:
  Reader() = default;
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() {
    ask_ = {};
    // Until it has ended: the next one opens the same pipes.
    Bytes rest(kLargestRead);
    while (answers_ && ::read(answers_.get(), rest.data(), rest.size()) > 0) continue;
    if (process_ > 0) (void)::waitpid(process_, nullptr, 0);
  }

  Status Start() {
    if (::access(kService, F_OK) == 0) {
      ask_ = UniqueFd(::open(JoinPath(kService, "ask").c_str(), O_WRONLY | O_CLOEXEC));
      answers_ = UniqueFd(::open(JoinPath(kService, "answer").c_str(), O_RDONLY | O_CLOEXEC));
      if (ask_ && answers_) return {};
      return FailErrno("open", kService, errno);
    }
    std::array<int, 2> down{};
    std::array<int, 2> up{};
    if (::pipe2(down.data(), O_CLOEXEC) != 0) return FailErrno("create", "a pipe", errno);
    const UniqueFd its_in(down[0]);
    ask_ = UniqueFd(down[1]);
    if (::pipe2(up.data(), O_CLOEXEC) != 0) return FailErrno("create", "a pipe", errno);
    const UniqueFd its_out(up[1]);
    answers_ = UniqueFd(up[0]);
    // Larger pipes: fewer changes between the two.
    (void)::fcntl(up[1], F_SETPIPE_SZ, kLargestRead);

    posix_spawn_file_actions_t actions{};
    (void)::posix_spawn_file_actions_init(&actions);
    (void)::posix_spawn_file_actions_adddup2(&actions, its_in.get(), STDIN_FILENO);
    (void)::posix_spawn_file_actions_adddup2(&actions, its_out.get(), STDOUT_FILENO);
    std::string name = "etcd-rescue";
    std::string command = "read-store";
    const std::array<char*, 3> arguments = {name.data(), command.data(), nullptr};
    const int error =
        ::posix_spawn(&process_, "/proc/self/exe", &actions, nullptr, arguments.data(), ::environ);
    (void)::posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return FailErrno("start", "the object store reader", error);
    return {};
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
  pid_t process_ = -1;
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

Result<std::unique_ptr<RemoteFiles>> RemoteFiles::Open(const Access& access) {
  if (kIsOneFile) return NeedsFullProgram("read an object store");
  auto files = std::unique_ptr<RemoteFiles>(new RemoteFiles);
  files->reader_ = std::make_shared<Reader>();
  RETURN_IF_ERROR(files->reader_->Start());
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

// The other process.

namespace {

constexpr unsigned kNobody = 65534;

// It reads what strangers send: nothing that it could write to or open is left to it.
Status LeavePowers() {
  (void)std::signal(SIGPIPE, SIG_IGN);  // a connection that broke is an error like others
  const rlimit none{0, 0};
  (void)::setrlimit(RLIMIT_FSIZE, &none);
  if (::geteuid() == 0 &&
      (::setgroups(0, nullptr) != 0 || ::setresgid(kNobody, kNobody, kNobody) != 0 ||
       ::setresuid(kNobody, kNobody, kNobody) != 0)) {
    return FailErrno("drop the privileges of", "root", errno);
  }
  (void)::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  (void)::prctl(PR_SET_DUMPABLE, 0);
  return {};
}

// etcdbrctl leaves parts of an upload below the object's own name, on Google's store and on Swift.
bool IsPart(std::string_view path) {
  for (std::size_t slash = path.find('/'); slash != std::string_view::npos;
       slash = path.find('/', slash + 1)) {
    if (HasUniqueName(path.substr(0, slash))) return true;
  }
  return false;
}

// What lies below the prefix, or the one object that it names.
Result<Listing> ListPrefix(Exchange& exchange, Connections& connections) {
  const std::string& prefix = exchange.access().prefix;
  if (!HasUniqueName(prefix)) {
    ASSIGN_OR_RETURN(Listing below, exchange.List(connections, prefix.empty() ? "" : prefix + "/"));
    if (!below.objects.empty() || prefix.empty()) return below;
  }
  ASSIGN_OR_RETURN(Listing same, exchange.List(connections, prefix));
  std::erase_if(same.objects, [&](const Object& object) { return object.key != prefix; });
  return same;
}

std::string TextOf(const Listing& listing, const std::string& prefix) {
  json document = {{"objects", json::array()}, {"notes", listing.notes}};
  for (std::size_t i = 0; i < listing.objects.size(); ++i) {
    const Object& object = listing.objects[i];
    const bool only = object.key == prefix;
    const std::string path = object.key.substr(only || prefix.empty() ? 0 : prefix.size() + 1);
    if (only) document["only"] = LastName(path);
    if (!IsPart(path))
      document["objects"].push_back({i, object.size, only ? LastName(path) : path});
  }
  return document.dump(-1, ' ', /*ensure_ascii=*/true, json::error_handler_t::replace);
}

std::string TextOf(const Error& error) {
  json document = ToJson(error);
  document["kind"] = static_cast<int>(error.kind);
  return document.dump(-1, ' ', /*ensure_ascii=*/true, json::error_handler_t::replace);
}

Result<std::string> ReadFirstText(int in) {
  Reply head{};
  if (ReadAll(in, std::as_writable_bytes(std::span(&head, 1))) && head.size <= kLargestText) {
    std::string text(head.size, '\0');
    if (ReadAll(in, std::as_writable_bytes(std::span(text)))) return text;
  }
  return Fail(ErrorKind::kUsage, "no-store",
              "read an object store: no store was specified on standard input",
              "do not run this internal command directly; etcd-rescue starts it when needed");
}

}  // namespace

Status ServeStore(int in, int out) {
  if (kIsOneFile) return NeedsFullProgram("read an object store");
  RETURN_IF_ERROR(LeavePowers());
  ASSIGN_OR_RETURN(const std::string text, ReadFirstText(in));
  ASSIGN_OR_RETURN(Access access, FromText(text));
  // Threads may still use them when this has returned.
  static std::unique_ptr<Exchange> exchange;
  static Listing listing;
  const auto open = [&access]() -> Status {
    ASSIGN_OR_RETURN(exchange, Exchange::Make(std::move(access)));
    Connections connections(exchange->access());
    ASSIGN_OR_RETURN(listing, ListPrefix(*exchange, connections));
    if (exchange->access().Field("insecureSkipVerify") == "true") {
      listing.notes.emplace_back(
          "the server's TLS certificate was not verified, because the credentials set "
          "insecureSkipVerify");
    }
    return {};
  };
  if (const Status opened = open(); !opened) {
    (void)WriteText(out, /*failed=*/true, TextOf(opened.error()));
    return {};
  }
  (void)WriteText(out, /*failed=*/false, TextOf(listing, exchange->access().prefix));

  static Fetcher fetcher(*exchange, listing.objects);
  Bytes piece(kLargestRead);
  PipeRequest request{};
  while (ReadAll(in, std::as_writable_bytes(std::span(&request, 1)))) {
    if (request.kind == PipeRequest::kWillRead) {
      fetcher.WillRead(request.object);
      continue;
    }
    const auto wanted = std::span(piece).first(std::min<std::uint32_t>(request.size, kLargestRead));
    const auto got = fetcher.Read(request.object, request.offset, wanted);
    const bool written = got ? WriteText(out, /*failed=*/false, AsText(wanted.first(*got)))
                             : WriteText(out, /*failed=*/true, TextOf(got.error()));
    if (!written) break;
  }
  return {};
}

}  // namespace rescue::store
