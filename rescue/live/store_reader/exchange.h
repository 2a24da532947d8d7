// Asks a store until it answers, or until it is clear that it will not: throttling and outages are
// waited out, a wrong clock, an old token and a wrong region are corrected. Threads may share one.
#pragma once

#include <atomic>
#include <mutex>

#include "rescue/live/store_reader/provider.h"

namespace rescue::store {

// Pauses that double, each shorter or longer by chance, until it has taken too long.
class Backoff {
 public:
  explicit Backoff(std::chrono::seconds limit);
  // Waits, at least as long as the server asked for; false when that is over the limit.
  bool Wait(std::chrono::seconds at_least = {});

 private:
  std::chrono::steady_clock::time_point end_;
  std::chrono::milliseconds pause_;
};

class Exchange {
 public:
  // Error: that of MakeProvider.
  static Result<std::unique_ptr<Exchange>> Make(Access access, SystemCas system_cas);

  // `make` gives the request for each attempt, because the one before may have brought something.
  // Errors: "io" the store does not answer, or not in time; "permission"; "not-found";
  // "store-changed" (kRefused) the object is not the one that was listed; "store-refused" anything
  // else.
  Result<Answer> Ask(Connections& connections, const std::function<Request()>& make,
                     const Sink& sink = {});

  // All objects below a prefix.
  Result<Listing> List(Connections& connections, const std::string& prefix);
  const Access& access() const { return access_; }
  StoreTls& tls() { return tls_; }
  Request Read(const Object& object) const { return provider_->Read(object); }

 private:
  Exchange(Access access, SystemCas system_cas)
      : access_(std::move(access)), tls_(access_, std::move(system_cas)) {}
  Result<Request> Prepare(Connections& connections, const std::function<Request()>& make);
  // What was put right since the store last sent something.
  struct Corrections {
    int count = 0;
    bool logged_in = false;
  };
  // True when the next attempt will be another one.
  bool Learn(const Answer& refusal, Corrections& corrections);
  Seconds Now() const;
  Error Refused(const Request& request, const Answer& answer) const;

  const Access access_;
  StoreTls tls_;
  std::mutex mutex_;  // of what follows
  std::unique_ptr<Provider> provider_;
  bool logged_in_ = false;
  Seconds clock_error_ = 0;  // what the store's clock is ahead of ours
  std::atomic<std::chrono::seconds> give_up_after_;
};

}  // namespace rescue::store
