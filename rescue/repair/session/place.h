// Where a rescue happens: a data directory of this machine, or one on a disk. What lies between the
// disk and its files, and who else works on them, is the place's own business: the pipeline sees an
// open data directory (datadir/data_dir.h). Private to this library.
#pragma once

#include "rescue/repair/session/stages.h"

namespace rescue::session {

class Place {
 public:
  explicit Place(const Context& context) : context_(context) {}
  virtual ~Place() = default;
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;

  // Finds it and opens it so that looking changes nothing. Others are kept away from then on.
  virtual Status OpenToLook() = 0;
  // Whether what is written now is forgotten, so that a plan can be tried out.
  virtual bool is_scratch() const { return false; }
  // Calls `read`, beside an etcd that runs as often as it takes to see its data whole.
  virtual Status Read(const std::function<Status(const Context& context)>& read) {
    return read(context_);
  }
  // Somebody is going to think, for any time: no etcd may have to wait for that.
  virtual void LetGo() {}
  // Asks whether to go on, and keeps every etcd away. True: it was opened anew, and what was
  // planned has to be planned again.
  virtual Result<bool> OpenToWrite() = 0;
  // Opens the data directory that this context's request names, instead of the one that is open.
  virtual Status SwitchTo(const Context& /*context*/) { return {}; }
  // Notes what is known of it now.
  virtual void Describe(const Context& context) const;
  // Gives `done`, or what went wrong besides. Nothing of the place may be open any more.
  virtual Status Close(Status done) = 0;

  // Of what is open; how it is called is part of it.
  const datadir::Target& target() const { return target_; }

 protected:
  const Context context_;
  datadir::Target target_;
};

// As the request says.
std::unique_ptr<Place> DirectoryPlace(const Context& context);
Result<std::unique_ptr<Place>> DiskPlace(const Context& context);

}  // namespace rescue::session
