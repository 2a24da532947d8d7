// What only a running node needs: its data directories, processes, logs and network. The toolbox
// passes live::ThisNode() in Request::live. The agent has none, and so works only on disks.
#pragma once

#include "rescue/repair/observe/observe.h"
#include "rescue/repair/pipeline/place.h"
#include "rescue/repair/store/remote_files.h"

namespace rescue::session {

class LiveNode {
 public:
  virtual ~LiveNode() = default;

  virtual std::unique_ptr<Place> DirectoryPlace(const Context& context) const = 0;
  virtual std::unique_ptr<observe::LiveSource> NewSource() const = 0;
  // Observes the request's data directory without taking a lock, even if it cannot be opened.
  virtual Result<observe::Observed> ObserveDirectory(const Request& request,
                                                     const observe::Options& options,
                                                     observe::LiveSource& source) const = 0;
  // In the rescue image, systemd starts the reader instead.
  virtual Result<store::ReaderPipes> StartStoreReader() const = 0;
};

}  // namespace rescue::session
