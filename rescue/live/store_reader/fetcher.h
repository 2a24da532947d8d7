// Objects as they are read, fetched ahead in pieces by a few connections at a time, in bounded
// memory.
#pragma once

#include <condition_variable>
#include <list>

#include "rescue/live/store_reader/exchange.h"

namespace rescue::store {

class Fetcher {
 public:
  // Its threads run until the process ends, and so must all three live.
  Fetcher(Exchange& exchange, const std::vector<Object>& objects);
  Fetcher(const Fetcher&) = delete;
  Fetcher& operator=(const Fetcher&) = delete;

  // Some bytes from `offset`; none at the end. Errors: those of Exchange::Ask.
  Result<std::size_t> Read(std::size_t object, std::uint64_t offset, std::span<std::byte> into);
  // This object will be read after the one that was named before: it is fetched while that one is
  // read.
  void WillRead(std::size_t object);

 private:
  struct Piece {
    std::size_t object = 0;
    std::uint64_t from = 0;
    Bytes bytes;
    std::size_t have = 0;    // of them
    bool continues = false;  // the piece before it is or was there
    std::optional<Error> error;
    bool IsDone() const { return have == bytes.size() || error; }
  };
  using PiecePtr = std::shared_ptr<Piece>;

  PiecePtr Find(std::size_t object, std::uint64_t offset) const;
  PiecePtr Add(std::size_t object, std::uint64_t from, bool at_once);
  bool MakeRoom(std::uint64_t bytes);
  void FetchAhead(const PiecePtr& read);
  [[noreturn]] void Work();
  Status Fetch(Connections& connections, Piece& piece);

  Exchange& exchange_;
  const std::vector<Object>& objects_;
  std::mutex mutex_;  // of what follows, and of the pieces' fields
  std::condition_variable wanted_;
  std::condition_variable came_;
  std::list<PiecePtr> pieces_;  // the one that was used last at the end
  std::list<PiecePtr> queue_;
  std::vector<std::size_t> order_;
  std::uint64_t held_ = 0;  // bytes of all pieces
};

}  // namespace rescue::store
