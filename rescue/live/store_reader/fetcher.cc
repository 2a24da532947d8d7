#include "rescue/live/store_reader/fetcher.h"

#include <thread>

namespace rescue::store {
namespace {

// More connections make stores throttle; these are enough to fill a line.
constexpr int kConnections = 3;
constexpr std::uint64_t kFirstPiece =
    256 * kKiB;  // a look at some pages of a backend takes no more
constexpr std::uint64_t kLargestPiece = 8 * kMiB;
constexpr std::uint64_t kAhead = 32 * kMiB;
constexpr std::uint64_t kMemory = 64 * kMiB;
constexpr std::chrono::seconds kSilence(60);

}  // namespace

Fetcher::Fetcher(Exchange& exchange, const std::vector<Object>& objects)
    : exchange_(exchange), objects_(objects) {
  for (int i = 0; i < kConnections; ++i) std::thread([this] { Work(); }).detach();
}

Fetcher::PiecePtr Fetcher::Find(std::size_t object, std::uint64_t offset) const {
  const auto found = std::ranges::find_if(pieces_, [&](const PiecePtr& piece) {
    return piece->object == object && offset >= piece->from &&
           offset - piece->from < piece->bytes.size();
  });
  return found == pieces_.end() ? nullptr : *found;
}

bool Fetcher::MakeRoom(std::uint64_t bytes) {
  while (held_ + bytes > kMemory) {
    const auto oldest =
        std::ranges::find_if(pieces_, [](const PiecePtr& piece) { return piece->IsDone(); });
    if (oldest == pieces_.end()) return false;
    held_ -= (*oldest)->bytes.size();
    pieces_.erase(oldest);
  }
  return true;
}

Fetcher::PiecePtr Fetcher::Add(std::size_t object, std::uint64_t from, bool at_once) {
  const PiecePtr before = from == 0 ? nullptr : Find(object, from - 1);
  const std::uint64_t size = std::min(
      before ? std::min<std::uint64_t>(2 * before->bytes.size(), kLargestPiece) : kFirstPiece,
      objects_[object].size - from);
  if (!MakeRoom(size) && !at_once) return nullptr;
  auto piece = std::make_shared<Piece>();
  piece->object = object;
  piece->from = from;
  piece->bytes.resize(size);
  piece->continues = before != nullptr;
  held_ += size;
  pieces_.push_back(piece);
  queue_.insert(at_once ? queue_.begin() : queue_.end(), piece);
  wanted_.notify_one();
  return piece;
}

void Fetcher::FetchAhead(const PiecePtr& read) {
  // Somebody who looks here and there reads no further.
  if (!read->continues && !compat::Contains(order_, read->object)) return;
  PiecePtr last = read;
  for (std::uint64_t ahead = 0; ahead < kAhead; ahead += last->bytes.size()) {
    std::size_t object = last->object;
    std::uint64_t from = last->from + last->bytes.size();
    while (from >= objects_[object].size) {
      const auto place = std::ranges::find(order_, object);
      if (place == order_.end() || std::next(place) == order_.end()) return;
      object = *std::next(place);
      from = 0;
    }
    PiecePtr next = Find(object, from);
    if (!next) next = Add(object, from, /*at_once=*/false);
    if (!next) return;
    last = std::move(next);
  }
}

Result<std::size_t> Fetcher::Read(std::size_t object, std::uint64_t offset,
                                  std::span<std::byte> into) {
  std::unique_lock lock(mutex_);
  if (offset >= objects_[object].size || into.empty()) return std::size_t{0};
  PiecePtr piece = Find(object, offset);
  if (!piece) piece = Add(object, offset, /*at_once=*/true);
  pieces_.splice(pieces_.end(), pieces_, std::ranges::find(pieces_, piece));
  FetchAhead(piece);
  const std::size_t at = offset - piece->from;
  const std::size_t wanted = std::min(into.size(), piece->bytes.size() - at);
  came_.wait(lock, [&] { return piece->have >= at + wanted || piece->error; });
  if (piece->have < at + wanted) {
    // The next attempt begins anew.
    if (pieces_.remove(piece) > 0) held_ -= piece->bytes.size();
    return Fail(*piece->error);
  }
  std::memcpy(into.data(), piece->bytes.data() + at, wanted);
  return wanted;
}

void Fetcher::WillRead(std::size_t object) {
  const std::scoped_lock lock(mutex_);
  if (!compat::Contains(order_, object)) order_.push_back(object);
}

void Fetcher::Work() {
  Connections connections(exchange_.tls());
  std::unique_lock lock(mutex_);
  for (;;) {
    wanted_.wait(lock, [this] { return !queue_.empty(); });
    const PiecePtr piece = queue_.front();
    queue_.pop_front();
    lock.unlock();
    Status fetched = Fetch(connections, *piece);
    lock.lock();
    if (!fetched) piece->error = std::move(fetched).error();
    came_.notify_all();
  }
}

Status Fetcher::Fetch(Connections& connections, Piece& piece) {
  const Object& object = objects_[piece.object];
  // Only this thread changes `have` until the piece is done.
  std::uint64_t start = 0;  // of the answer's bytes, in the object
  const auto make = [&] {
    start = piece.from + piece.have;
    Request request = exchange_.Read(object);
    if (!object.tag.empty()) request.headers["if-match"] = object.tag;
    request.headers["range"] =
        fmt::format("bytes={}-{}", start, piece.from + piece.bytes.size() - 1);
    return request;
  };
  const auto take = [&](const Answer& head, std::uint64_t at, ByteView bytes) {
    // 200: a server that knows no ranges sends everything. Another range than the wanted one is no
    // answer.
    const bool whole = head.status == 200;
    if (!whole && !head.Header("content-range").starts_with(fmt::format("bytes {}-", start))) {
      return false;
    }
    const std::uint64_t place = (whole ? 0 : start) + at;
    const std::uint64_t next = piece.from + piece.have;
    if (place + bytes.size() <= next) return true;
    bytes = bytes.subspan(next - place);
    const std::size_t count = std::min(bytes.size(), piece.bytes.size() - piece.have);
    std::memcpy(piece.bytes.data() + piece.have, bytes.data(), count);
    const std::scoped_lock lock(mutex_);
    piece.have += count;
    came_.notify_all();
    return piece.have < piece.bytes.size();
  };
  Backoff backoff(kSilence);
  while (piece.have < piece.bytes.size()) {
    const std::size_t had = piece.have;
    ASSIGN_OR_RETURN(const Answer answer, exchange_.Ask(connections, make, take));
    if (piece.have > had) {
      backoff = Backoff(kSilence);
    } else if (!backoff.Wait()) {
      return Fail(ErrorKind::kOther, "io",
                  fmt::format("read {}: the download stalled at byte {} of {}",
                              exchange_.access().Label(), start, object.size),
                  "try again later");
    }
  }
  return {};
}

}  // namespace rescue::store
