#include "rescue/repair/rpc/record.h"

namespace rescue::rpc {

void RecordReader::Reset() {
  inside_ = false;
  too_long_ = false;
  Wipe(buffer_.Reveal().first(size_));
  size_ = 0;
}

void RecordReader::Start() {
  Reset();
  inside_ = true;
}

void RecordReader::Add(ByteView bytes) {
  if (too_long_ || bytes.empty()) return;
  if (bytes.size() > kMaxRecord - size_) {
    Start();
    too_long_ = true;
    return;
  }
  if (buffer_.empty()) buffer_ = SecretBytes(kMaxRecord);
  std::ranges::copy(bytes, buffer_.Reveal().subspan(size_).begin());
  size_ += bytes.size();
}

void RecordReader::Finish(const Take& take) {
  Record record;
  record.too_long = too_long_;
  record.text = SecretBytes::CopyOf(std::as_const(buffer_).Reveal().first(size_));
  Reset();
  take(std::move(record));
}

void RecordReader::Feed(ByteView piece, const Take& take) {
  while (!piece.empty()) {
    const auto end = std::find_if(piece.begin(), piece.end(),
                                  [](std::byte b) { return b == kRecordStart || b == kRecordEnd; });
    const auto count = static_cast<std::size_t>(end - piece.begin());
    if (inside_) Add(piece.first(count));
    if (end == piece.end()) return;
    piece = piece.subspan(count + 1);
    if (*end == kRecordStart) {
      Start();
    } else if (inside_) {
      Finish(take);
    }
  }
}

std::string ToRecord(std::string_view text) {
  return static_cast<char>(kRecordStart) + std::string(text) + static_cast<char>(kRecordEnd);
}

void Outbox::Put(std::string record, Kind kind) {
  const bool begun = records_.size() == 1 && sent_ > 0;
  const bool is_progress = kind == Kind::kProgress;
  if (is_progress && !records_.empty() && records_.back().kind == kind && !begun) {
    size_ -= records_.back().record.size();
    records_.pop_back();
  }
  if (is_progress && is_full()) return;
  size_ += record.size();
  records_.push_back({std::move(record), kind});
}

void Outbox::Lost() {
  sent_ = 0;
  std::erase_if(records_, [this](const Waiting& waiting) {
    if (waiting.kind == Kind::kAnswer) size_ -= waiting.record.size();
    return waiting.kind == Kind::kAnswer;
  });
}

std::string_view Outbox::Front() const {
  if (records_.empty()) return {};
  return std::string_view(records_.front().record).substr(sent_);
}

void Outbox::Sent(std::size_t bytes) {
  sent_ += bytes;
  if (records_.empty() || sent_ < records_.front().record.size()) return;
  size_ -= records_.front().record.size();
  records_.pop_front();
  sent_ = 0;
}

}  // namespace rescue::rpc
