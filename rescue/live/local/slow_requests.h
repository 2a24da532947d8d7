// Counts etcd's warnings about slow requests and syncs. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"

namespace rescue::live {

// Returns how long a sync of the WAL took according to this line of etcd's log, or zero.
std::chrono::milliseconds SlowSyncIn(std::string_view line);

class SlownessCounter {
 public:
  // Takes any line of etcd's log, with its time in seconds.
  void Take(std::int64_t time, std::string_view line);
  causes::Slowness Sum() const;

 private:
  causes::Slowness slowness_;
  std::size_t slow_calls_ = 0;  // etcd 3.5 and later report many requests again as gRPC calls
  std::map<std::int64_t, std::chrono::milliseconds> longest_by_second_;
};

}  // namespace rescue::live
