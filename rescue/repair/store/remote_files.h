// An object store as a folder that can only be read.
//
//     restore, backups ── RemoteFiles ══ two pipes ══ ServeStore ── TLS, HTTP, XML, JSON ── store
//
// What talks to the network is a process of its own, without the rights and the files of this one:
// it gets the store's secret and names of objects, and gives names, sizes and bytes.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/common/base/file.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/repair/store/access.h"

namespace rescue::store {

struct ReaderPipes {
  UniqueFd ask;
  UniqueFd answers;
  pid_t process = -1;  // a child to wait for, or -1 for a service
};

class RemoteFiles final : public FileView {
 public:
  // Lists the store. `start` starts the reader, unless it runs as a service of the rescue image; it
  // may be empty. Errors: those that the reader reports.
  static Result<std::unique_ptr<RemoteFiles>> Open(
      const Access& access, const std::function<Result<ReaderPipes>()>& start);

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override;
  Result<FileStatus> Stat(std::string_view path) const override;
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override;
  void WillRead(std::span<const std::string> paths) const override;

  // The path of the object when the store's address names a single one; else "".
  const std::string& only() const { return only_; }
  // What is to be known about the list, one line each.
  const std::vector<std::string>& notes() const { return notes_; }

  class Reader;  // the other process

 private:
  RemoteFiles() = default;
  Status TakeListing(const nlohmann::json& document);

  std::shared_ptr<Reader> reader_;
  std::map<std::string, std::pair<std::size_t, std::uint64_t>, std::less<>> files_;  // number, size
  std::map<std::string, std::vector<DirectoryEntry>, std::less<>> folders_;
  std::string only_;
  std::vector<std::string> notes_;
};

}  // namespace rescue::store
