#include "tui/keyboard.h"

#include <charconv>

namespace rescue::tui {
namespace {

constexpr char kEscape = '\x1b';
// Longer than any key's sequence; what is longer is not one.
constexpr std::size_t kLongestSequence = 24;

using Sign = std::pair<int, Key::Kind>;

std::optional<Key> KeyIn(std::span<const Sign> keys, int sign) {
  const auto found = std::ranges::find(keys, sign, &Sign::first);
  return found == keys.end() ? std::nullopt : std::optional(Key{found->second});
}

// The numbers of "ESC [ number ~".
std::optional<Key> NumberedKey(int number) {
  using enum Key::Kind;
  static constexpr int kFunctions[] = {11, 12, 13, 14, 15, 17, 18, 19, 20, 21, 23, 24};
  static constexpr Sign kKeys[] = {{1, kHome},     {7, kHome},         {4, kEnd},
                                   {8, kEnd},      {3, kDelete},       {5, kPageUp},
                                   {6, kPageDown}, {200, kPasteBegin}, {201, kPasteEnd}};
  const auto* const function = std::ranges::find(kFunctions, number);
  if (function == std::end(kFunctions)) return KeyIn(kKeys, number);
  return Key{kFunction, 0, static_cast<int>(function - kFunctions) + 1};
}

std::optional<Key> LetteredKey(char final) {
  using enum Key::Kind;
  // M is the keypad's Enter.
  static constexpr Sign kKeys[] = {{'A', kUp},   {'B', kDown}, {'C', kRight},   {'D', kLeft},
                                   {'H', kHome}, {'F', kEnd},  {'Z', kBackTab}, {'M', kEnter}};
  if (final >= 'P' && final <= 'S') return Key{kFunction, 0, final - 'P' + 1};
  return KeyIn(kKeys, final);
}

std::optional<Key> PlainKey(unsigned char c) {
  using enum Key::Kind;
  static constexpr Sign kKeys[] = {{'\r', kEnter},     {'\n', kEnter},    {'\t', kTab},
                                   {'\b', kBackspace}, {127, kBackspace}, {3, kControlC},
                                   {4, kControlD},     {12, kControlL},   {21, kControlU}};
  return KeyIn(kKeys, c);
}

std::vector<int> Parameters(std::string_view text) {
  std::vector<int> numbers;
  while (!text.empty()) {
    int number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    numbers.push_back(error == std::errc() ? number : 0);
    const auto next = text.find(';');
    if (next == std::string_view::npos) break;
    text.remove_prefix(next + 1);
  }
  return numbers;
}

bool IsFinal(char c) { return c >= '@' && c <= '~'; }

// What a paste consists of; everything else is a key.
bool IsText(std::byte byte) {
  const auto c = std::to_integer<unsigned char>(byte);
  return (c >= ' ' && c != 127) || c == '\r' || c == '\n' || c == '\t';
}

bool IsBraceOrQuote(std::byte byte) {
  return byte == std::byte{'{'} || byte == std::byte{'}'} || byte == std::byte{'"'};
}

// The end of a paste that was announced was lost with the line.
constexpr std::int64_t kLostMilliseconds = 3000;
// One that was not announced may come with gaps, over a network or from a machine that is busy; its
// pieces must not be taken for several answers.
constexpr std::int64_t kGapMilliseconds = 250;

}  // namespace

std::optional<Key> KeyDecoder::Push(std::byte byte) {
  const auto c = std::to_integer<unsigned char>(byte);
  const bool follows_return = std::exchange(after_return_, false);
  if (c == static_cast<unsigned char>(kEscape)) {
    // A second ESC: the first one was the key.
    const auto first = Timeout();
    sequence_ = kEscape;
    received_ = 0;
    return first;
  }
  if (!sequence_.empty()) return PushEscape(static_cast<char>(c));
  // Terminals that send CR LF for Enter mean one Enter.
  if (c == '\n' && follows_return) return std::nullopt;
  return PushPlain(c);
}

std::optional<Key> KeyDecoder::PushEscape(char c) {
  sequence_.push_back(c);
  if (sequence_.size() == 2) {
    if (c == '[' || c == 'O') return std::nullopt;
    // ESC and a key quickly after it, or Alt with that key: it is Esc that must not be lost.
    sequence_.clear();
    return Key{Key::Kind::kEscape};
  }
  const std::string_view body = std::string_view(sequence_).substr(2);
  // The Linux console's F1 to F5: ESC [ [ A.
  const bool linux_function = sequence_[1] == '[' && body[0] == '[';
  if (linux_function && body.size() == 1) return std::nullopt;
  if (!IsFinal(c) && sequence_.size() < kLongestSequence) return std::nullopt;

  std::optional<Key> key;
  if (linux_function) {
    if (c >= 'A' && c <= 'E') key = Key{Key::Kind::kFunction, 0, c - 'A' + 1, 0};
  } else {
    const auto numbers = Parameters(body.substr(0, body.size() - 1));
    if (c == '~') {
      if (!numbers.empty()) key = NumberedKey(numbers[0]);
    } else if (c == 'R' && sequence_[1] == '[' && numbers.size() == 2) {
      key = Key{Key::Kind::kCursorAt, 0, numbers[0], numbers[1]};
    } else {
      key = LetteredKey(c);
    }
  }
  sequence_.clear();
  return key;
}

std::optional<Key> KeyDecoder::PushPlain(unsigned char c) {
  const auto byte = static_cast<char>(c);
  if (received_ > 0 && ContinuesCharacter(byte)) {
    character_.at(received_++) = byte;
    if (received_ < CharacterSize(character_.front())) return std::nullopt;
    std::string_view bytes(character_.data(), std::exchange(received_, 0));
    const auto character = TakeCharacter(bytes);
    return character ? std::optional(Key{Key::Kind::kCharacter, *character}) : std::nullopt;
  }
  received_ = 0;  // A character that was broken off is dropped.
  after_return_ = c == '\r';
  if (const auto key = PlainKey(c)) return key;
  if (c < ' ') return std::nullopt;
  if (c < 0x80) return Key{Key::Kind::kCharacter, c};
  if (CharacterSize(byte) > 1) character_.at(received_++) = byte;
  return std::nullopt;
}

std::optional<Key> KeyDecoder::Timeout() {
  const bool alone = sequence_.size() == 1;
  sequence_.clear();
  return alone ? std::optional<Key>(Key{Key::Kind::kEscape}) : std::nullopt;
}

void KeyReader::SetSpeed(unsigned bits_per_second) {
  // A serial port hands over what its buffer of 16 characters holds; each takes 10 bits.
  if (bits_per_second > 0) together_ = 30 + std::int64_t{16} * 10 * 1000 / bits_per_second;
}

void KeyReader::ReadPipe() {
  is_pipe_ = true;
  together_ = 1;
}

void KeyReader::Push(ByteView bytes, std::int64_t now) {
  const std::size_t left = end_ - begin_;
  if (end_ + bytes.size() > held_.size()) {
    SecretBytes larger(left + bytes.size() + 4096);
    std::ranges::copy(ByteView(held_.Reveal()).subspan(begin_, left), larger.Reveal().begin());
    held_ = std::move(larger);
    begin_ = 0;
    end_ = left;
  }
  std::ranges::copy(bytes, held_.Reveal().subspan(end_).begin());
  end_ += bytes.size();
  read_at_ = now;
}

void KeyReader::Discard() {
  Wipe(held_.Reveal().first(end_));
  begin_ = end_ = typed_ = 0;
  decoder_ = KeyDecoder();
  paste_ = Paste::kNone;
}

std::size_t KeyReader::CountText(bool& pasted) const {
  std::size_t count = 0;
  int together = 0;  // in one line; a key that repeats itself counts once
  bool is_json = false;
  std::byte last{};
  for (const std::byte byte : held_.Reveal().subspan(begin_, end_ - begin_)) {
    if (!IsText(byte)) break;
    ++count;
    if (byte == std::byte{'\r'} || byte == std::byte{'\n'}) {
      together = 0;
    } else if (byte != last) {
      ++together;
    }
    // Of JSON, a piece may be short; nobody types a brace and the next key so fast.
    is_json = is_json || IsBraceOrQuote(byte);
    pasted = pasted || together >= kPasted || (is_json && count > 1 && byte != last);
    last = byte;
  }
  return count;
}

std::int64_t KeyReader::Patience() const {
  if (paste_ == Paste::kFound) return std::max(together_, kGapMilliseconds);
  if (begin_ < end_) return together_;
  if (decoder_.waiting()) return kEscapeMilliseconds;
  return paste_ == Paste::kTold ? kLostMilliseconds : 0;
}

std::int64_t KeyReader::due() const {
  const std::int64_t patience = Patience();
  return patience == 0 ? 0 : read_at_ + patience;
}

std::optional<Key> KeyReader::Next(std::int64_t now) {
  const auto end_paste = [&] {
    return Key{Key::Kind::kPasteEnd, 0, std::exchange(paste_, Paste::kNone) == Paste::kFound};
  };
  const bool time_is_over = due() != 0 && now >= due();
  while (begin_ < end_) {
    std::byte& next = held_.Reveal()[begin_];
    if (paste_ == Paste::kFound && !IsText(next)) return end_paste();
    if (!is_pipe_ && paste_ == Paste::kNone && typed_ == 0 && !decoder_.waiting()) {
      bool pasted = false;
      const std::size_t text = CountText(pasted);
      if (pasted) {
        paste_ = Paste::kFound;
        return Key{Key::Kind::kPasteBegin};
      }
      if (text == end_ - begin_ && !time_is_over) return std::nullopt;
      typed_ = std::max<std::size_t>(text, 1);
    }
    if (typed_ > 0) --typed_;
    ++begin_;
    const auto key = decoder_.Push(std::exchange(next, std::byte{0}));
    if (begin_ == end_) begin_ = end_ = 0;
    if (!key) continue;
    if (key->kind == Key::Kind::kPasteBegin) paste_ = Paste::kTold;
    if (key->kind == Key::Kind::kPasteEnd) paste_ = Paste::kNone;
    return key;
  }
  if (!time_is_over) return std::nullopt;
  return decoder_.waiting() ? decoder_.Timeout() : end_paste();
}

}  // namespace rescue::tui
