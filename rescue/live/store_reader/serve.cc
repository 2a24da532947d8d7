#include "rescue/live/store_reader/serve.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <openssl/crypto.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <csignal>

#include "rescue/live/store_reader/fetcher.h"
#include "rescue/repair/store/pipe_protocol.h"

namespace rescue::store {
namespace {

using nlohmann::json;

constexpr unsigned kNobody = 65534;

// In a container without CAP_SETUID, or a user namespace with a single user, root cannot become
// another user. It then gives up its capabilities, which leaves it an ordinary user's rights.
Status DropRoot() {
  if (::setgroups(0, nullptr) == 0 && ::setresgid(kNobody, kNobody, kNobody) == 0 &&
      ::setresuid(kNobody, kNobody, kNobody) == 0) {
    return {};
  }
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> none{};
  if ((errno == EPERM || errno == EINVAL) && ::syscall(SYS_capset, &header, none.data()) == 0) {
    return {};
  }
  return FailErrno("drop the privileges of", "root", errno);
}

// It reads what strangers send: nothing that it could write to or open is left to it.
Status LeavePowers() {
  (void)std::signal(SIGPIPE, SIG_IGN);  // a connection that broke is an error like others
  const rlimit none{0, 0};
  (void)::setrlimit(RLIMIT_FSIZE, &none);
  (void)::setrlimit(RLIMIT_CORE, &none);
  if (::geteuid() == 0) RETURN_IF_ERROR(DropRoot());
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
  // The later snapshots of a store show that restoring this one is a rollback. The credentials may
  // not allow listing them.
  if (const std::string directory = prefix.substr(0, prefix.rfind('/') + 1);
      HasUniqueName(prefix)) {
    auto beside = exchange.List(connections, directory);
    if (beside && compat::Contains(beside->objects, prefix, &Object::key)) return beside;
  }
  ASSIGN_OR_RETURN(Listing same, exchange.List(connections, prefix));
  std::erase_if(same.objects, [&](const Object& object) { return object.key != prefix; });
  return same;
}

std::string TextOf(const Listing& listing, const std::string& prefix) {
  json document = {{"objects", json::array()}, {"notes", listing.notes}};
  const bool is_one_object = compat::Contains(listing.objects, prefix, &Object::key);
  if (is_one_object) document["only"] = LastName(prefix);
  const std::size_t skipped =
      is_one_object || prefix.empty() ? prefix.rfind('/') + 1 : prefix.size() + 1;
  for (std::size_t i = 0; i < listing.objects.size(); ++i) {
    const Object& object = listing.objects[i];
    const std::string path = object.key.substr(skipped);
    if (!IsPart(path)) document["objects"].push_back({i, object.size, path});
  }
  return document.dump(-1, ' ', /*ensure_ascii=*/true, json::error_handler_t::replace);
}

std::string TextOf(const Error& error) {
  json document = ToJson(error);
  document["kind"] = static_cast<int>(error.kind);
  json& pieces = document["hint"] = json::array();
  for (const Prose::Piece& piece : error.hint.pieces()) {
    pieces.push_back({piece.text, piece.is_option, piece.needs_options});
  }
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

Status ServeStore(int in, int out) {
  // The machine's OpenSSL configuration may name modules, which the static binary must not load.
  if (kIsOneFile) (void)::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  // SSL_CERT_FILE may name a file that only root can read.
  SystemCas system_cas = ReadSystemCas(CaLocations::FromEnvironment());
  RETURN_IF_ERROR(LeavePowers());
  ASSIGN_OR_RETURN(const std::string text, ReadFirstText(in));
  ASSIGN_OR_RETURN(Access access, FromText(text));
  // Threads may still use them when this has returned.
  static std::unique_ptr<Exchange> exchange;
  static Listing listing;
  const auto open = [&]() -> Status {
    ASSIGN_OR_RETURN(exchange, Exchange::Make(std::move(access), std::move(system_cas)));
    Connections connections(exchange->tls());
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

}  // namespace

void ServeAndExit(const std::string& pipes) {
  UniqueFd in(STDIN_FILENO);
  UniqueFd out(STDOUT_FILENO);
  if (!pipes.empty()) {
    in = UniqueFd(::open((pipes + "/ask").c_str(), O_RDONLY | O_CLOEXEC));
    out = UniqueFd(::open((pipes + "/answer").c_str(), O_WRONLY | O_CLOEXEC));
  }
  // No destructor may run, because threads may still be waiting for the store.
  std::_Exit(ServeStore(in.get(), out.get()) ? 0 : 1);
}

}  // namespace rescue::store
