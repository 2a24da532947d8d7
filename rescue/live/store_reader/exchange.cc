#include "rescue/live/store_reader/exchange.h"

#include <random>
#include <thread>

namespace rescue::store {
namespace {

constexpr std::chrono::milliseconds kFirstPause(200);
constexpr std::chrono::milliseconds kLongestPause(20'000);
// A store that has answered before comes back; one that never did has perhaps another name.
constexpr std::chrono::seconds kFirstPatience(30);
constexpr std::chrono::seconds kPatience(300);
// S3 and Azure take signatures that are up to 15 minutes off.
constexpr Seconds kClockError = 60;
// Clock, region, host, token, tag.
constexpr int kCorrections = 5;

// 498 and 509 are no standard ones: Swift's rate limit, and that of stores which count bytes.
bool IsPassing(const Answer& answer) {
  constexpr int kPassing[] = {408, 429, 498, 500, 502, 503, 504, 509};
  return compat::Contains(kPassing, answer.status) || CodeIn(answer) == "RequestTimeout";
}

}  // namespace

Backoff::Backoff(std::chrono::seconds limit)
    : end_(std::chrono::steady_clock::now() + limit), pause_(kFirstPause) {}

bool Backoff::Wait(std::chrono::seconds at_least) {
  static thread_local std::minstd_rand random(std::random_device{}());
  const auto half = pause_.count() / 2;
  const std::chrono::milliseconds pause(half +
                                        static_cast<long>(random() % 1000) * pause_.count() / 1000);
  const auto until =
      std::chrono::steady_clock::now() + std::max<std::chrono::milliseconds>(pause, at_least);
  if (until > end_) return false;
  std::this_thread::sleep_until(until);
  pause_ = std::min(2 * pause_, kLongestPause);
  return true;
}

Result<std::unique_ptr<Exchange>> Exchange::Make(Access access, SystemCas system_cas) {
  auto exchange = std::unique_ptr<Exchange>(new Exchange(std::move(access), std::move(system_cas)));
  ASSIGN_OR_RETURN(exchange->provider_, MakeProvider(exchange->access_));
  exchange->give_up_after_ = kFirstPatience;
  return exchange;
}

Seconds Exchange::Now() const {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::seconds>(now).count() + clock_error_;
}

Result<Request> Exchange::Prepare(Connections& connections, const std::function<Request()>& make) {
  const std::scoped_lock lock(mutex_);
  if (!logged_in_) RETURN_IF_ERROR(provider_->LogIn(connections, Now()));
  logged_in_ = true;
  Request request = make();
  RETURN_IF_ERROR(provider_->Sign(Now(), request));
  return request;
}

bool Exchange::Learn(const Answer& refusal, Corrections& corrections) {
  // Servers behind one address may contradict each other.
  if (++corrections.count > kCorrections) return false;
  const std::scoped_lock lock(mutex_);
  if (const auto date = ParseHttpDate(refusal.Header("date"))) {
    const Seconds error = *date - Now();
    if (std::abs(error) > kClockError) {
      clock_error_ += error;
      logged_in_ = false;
      return true;
    }
  }
  if (provider_->Learn(refusal)) return true;
  // "ExpiredToken" comes as 400.
  if (refusal.status != 401 && refusal.status != 403 && !CodeIn(refusal).starts_with("Expired")) {
    return false;
  }
  logged_in_ = false;
  return !std::exchange(corrections.logged_in, true);
}

Error Exchange::Refused(const Request& request, const Answer& answer) const {
  const std::string code = CodeIn(answer);
  const std::string text = fmt::format(
      "{} {}: the object store returned HTTP {}{}{}", request.method == "HEAD" ? "access" : "read",
      access_.Label(), answer.status, code.empty() ? "" : " ", code);
  if (code.starts_with("Expired")) {
    return {ErrorKind::kRefused, "permission", text,
            "the token in the credentials has expired; get a new token"};
  }
  if (IsPassing(answer)) {
    return {ErrorKind::kOther, "io", text,
            Offer("try again later[, or specify another address with <--store-endpoint>]")};
  }
  switch (answer.status) {
    case 401:
    case 403:
      return {ErrorKind::kRefused, "permission", text,
              code == "InvalidObjectState" ? "the object is in archive storage (Glacier); restore "
                                             "it first, for example with `aws s3api restore-object`"
                                           : "check that the credentials are valid and have "
                                             "permission to list and read the bucket"};
    case 404:
      return {ErrorKind::kUsage, "not-found", text, "check the bucket name and the endpoint"};
    case 412:
      return {ErrorKind::kRefused, "store-changed",
              text + ": an object was replaced after the bucket was listed",
              "run the command again to get a new listing"};
    default:
      return {ErrorKind::kRefused, "store-refused", text,
              Offer("try again later[, or specify another address with <--store-endpoint>]")};
  }
}

Result<Answer> Exchange::Ask(Connections& connections, const std::function<Request()>& make,
                             const Sink& sink) {
  std::optional<Backoff> backoff;
  Corrections corrections;
  const Sink watched = [&](const Answer& head, std::uint64_t at, ByteView bytes) {
    backoff.reset();
    corrections = {};
    return sink(head, at, bytes);
  };
  for (;;) {
    const auto request = Prepare(connections, make);
    auto answer =
        request ? connections.Send(*request, sink ? watched : Sink()) : Fail(request.error());
    if (answer && answer->status / 100 == 2) {
      give_up_after_ = kPatience;
      return answer;
    }
    // An answer that broke off: the store is there, and worth waiting for.
    if (!answer && connections.has_answered() && give_up_after_.load() == kFirstPatience) {
      give_up_after_ = kPatience;
    }
    Error error = answer ? Refused(*request, *answer) : answer.error();
    if (answer && Learn(*answer, corrections)) continue;
    if (error.code != "io") return Fail(std::move(error));
    if (!backoff) backoff.emplace(give_up_after_);
    if (!backoff->Wait(
            std::chrono::seconds(answer ? NumberIn(answer->Header("retry-after")) : 0))) {
      give_up_after_ = std::chrono::seconds(0);  // until it answers again
      return Fail(std::move(error));
    }
  }
}

Result<Listing> Exchange::List(Connections& connections, const std::string& prefix) {
  std::set<std::string> answered;
  return provider_->List(prefix, [&](const Request& request) -> Result<Answer> {
    ASSIGN_OR_RETURN(Answer answer, Ask(connections, [&] { return request; }));
    const std::string asked = request.method + request.path + "?" + EncodeForm(request.query);
    if (answered.insert(asked).second) return answer;
    // The newest backups come last: a part of the list would pass an older one off as the newest.
    return Fail(ErrorKind::kRefused, "store-refused",
                fmt::format("list {}: the object store keeps returning the same page of results",
                            access_.Label()),
                Offer("copy the backups to a local directory[, and specify it with <--from>]"));
  });
}

}  // namespace rescue::store
