// An object store as a folder that can only be read.
//
//     restore, backups ── RemoteFiles ══ two pipes ══ ServeStore ── TLS, HTTP, XML, JSON ── store
//
// What talks to the network is a process of its own, without the rights and the files of this one:
// it gets the store's secret and names of objects, and gives names, sizes and bytes.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/common/base/file.h"
#include "rescue/live/store_reader/access.h"

namespace rescue::store {

class RemoteFiles final : public FileView {
 public:
  // Lists the store. Errors: those of Exchange.
  static Result<std::unique_ptr<RemoteFiles>> Open(const Access& access);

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

// The other process: serves one RemoteFiles until `in` ends. It gives up root's rights first.
// Threads may still wait for the store when it returns, so the process is to end at once.
Status ServeStore(int in, int out);

}  // namespace rescue::store
