// Records on a byte stream that others write to, too: RS (0x1E), JSON text, LF (RFC 7464).
//
// Whatever lies between an LF and the next RS is skipped: a kernel message, a terminal's escape
// sequence, an echo, a megabyte of anything. Stricter than the RFC in one point: the first LF ends
// the record, so that its text has no line breaks (in JSON they are never needed). A record that
// was cut off, or into which somebody wrote, so ends at the next line end at the latest.
#pragma once

#include <deque>

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"

namespace rescue::rpc {

inline constexpr std::byte kRecordStart{0x1E};
inline constexpr std::byte kRecordEnd{0x0A};
// A job has at most 1 MiB; a longer record is skipped to its end and reported as such.
inline constexpr std::size_t kMaxRecord = (1 << 20) + 4096;

// Text between RS and LF, without them; in secret memory, because it may carry a secret.
struct Record {
  SecretBytes text;
  bool too_long = false;  // then `text` is empty
};

// Takes a stream apart, whatever the sizes of its pieces.
class RecordReader {
 public:
  using Take = std::function<void(Record)>;
  // Calls `take` for every record that this piece completes. A record in which another starts was
  // cut off and is dropped.
  void Feed(ByteView piece, const Take& take);
  // Drops what has begun: the line was lost.
  void Reset();

 private:
  void Start();
  void Add(ByteView bytes);
  void Finish(const Take& take);

  bool inside_ = false;
  bool too_long_ = false;
  SecretBytes buffer_;  // the first `size_` bytes are the record so far
  std::size_t size_ = 0;
};

// `text` as a record. It must have no line break.
std::string ToRecord(std::string_view text);

// Records on their way to a line that may be slow, or gone.

// While more than this waits, nothing more is read from the line, and progress is left out.
inline constexpr std::size_t kMuchWaiting = 1 << 20;

class Outbox {
 public:
  enum class Kind {
    kNews,
    kProgress,  // left out when much is waiting; replaced by the next that comes before it was begun
    kAnswer,    // for the client that is there now, and for no other
  };
  void Put(std::string record, Kind kind = Kind::kNews);

  bool empty() const { return records_.empty(); }
  bool is_full() const { return size_ > kMuchWaiting; }
  // What is to be sent next; never empty unless the outbox is.
  std::string_view Front() const;
  void Sent(std::size_t bytes);
  // The client is gone. A record that was being sent is sent from its start to the next one.
  void Lost();

 private:
  struct Waiting {
    std::string record;
    Kind kind = Kind::kNews;
  };

  std::deque<Waiting> records_;
  std::size_t size_ = 0;
  std::size_t sent_ = 0;  // of the first
};

}  // namespace rescue::rpc
