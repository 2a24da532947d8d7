#include "rescue/etcd/backup/events.h"

#include <charconv>
#include <unordered_set>

#include "rescue/common/base/checksum.h"

namespace rescue::backup {
namespace {

constexpr std::size_t kFirstBuffer = 256 * kKiB;
// The largest event in base64, and some room for its other fields and for white space.
constexpr std::size_t kLargestBuffer = (kMaxKeySize + kMaxValueSize) / 3 * 4 + 64 * kKiB;

// What a JSON object may hold, and where the values go.
struct Fields;
struct Field {
  std::string_view name;
  std::variant<std::string_view*, std::uint64_t*, const Fields*> into;
};
struct Fields {
  std::string_view where;  // for messages
  std::span<const Field> all;
};

// Takes elements of a delta's JSON list from the front of a text.
//
// A hand-written parser, because the list does not fit in memory and a general one costs more than
// everything else together. It takes what Go's encoding/json makes of mvccpb.Event and nothing
// else: known fields, once each, in any order; numbers that are non-negative integers; strings
// without escapes (base64 needs none); white space between tokens.
class JsonCursor {
 public:
  explicit JsonCursor(std::string_view text)
      : begin_(text.data()), at_(begin_), end_(begin_ + text.size()) {}

  // The next element, {"etcdEvent":{...},"time":"..."}, with the '[' (the first one) or the ','
  // before it; or the ']' that ends the list. Key and value stay in base64.
  bool TakeElement(bool first, Event& event, std::uint64_t& type, bool& list_ends) {
    char found = 0;
    if (!TakeAny(first ? "[" : ",]", found)) return false;
    if (first) {
      if (!NextCharacter(found)) return false;
      if (found == ']') ++at_;
    }
    list_ends = found == ']';
    if (list_ends) return true;
    const Field pair[] = {
        {"key", &event.key},           {"create_revision", &event.create_revision},
        {"mod_revision", &event.main}, {"version", &event.version},
        {"value", &event.value},       {"lease", &event.lease}};
    const Fields kv = {" in kv", pair};
    const Field change[] = {{"type", &type}, {"kv", &kv}};
    const Fields etcd_event = {" in etcdEvent", change};
    const Field element[] = {{"etcdEvent", &etcd_event}, {"time", &event.time}};
    return Take(Fields{"", element});
  }

  std::size_t position() const { return static_cast<std::size_t>(at_ - begin_); }
  // What is wrong at position(); "": the text ends inside the element, which is fine if more can
  // follow.
  const std::string& reason() const { return reason_; }

 private:
  bool Bad(std::string reason) {
    reason_ = std::move(reason);
    return false;
  }

  // Behind white space.
  bool NextCharacter(char& found) {
    while (at_ != end_ && (*at_ == ' ' || *at_ == '\n' || *at_ == '\t' || *at_ == '\r')) ++at_;
    if (at_ == end_) return false;
    found = *at_;
    return true;
  }

  bool TakeAny(std::string_view wanted, char& found) {
    if (!NextCharacter(found)) return false;
    // Not contains(), a call into libc for each character.
    if (std::ranges::find(wanted, found) == wanted.end()) {
      return Bad(fmt::format("found '{}', expected one of \"{}\"",
                             Printable(std::string_view(&found, 1)), wanted));
    }
    ++at_;
    return true;
  }
  bool Expect(char wanted) {
    char found = 0;
    return TakeAny(std::string_view(&wanted, 1), found);
  }

  bool Take(std::string_view& text) {
    if (!Expect('"')) return false;
    const auto left = static_cast<std::size_t>(end_ - at_);
    const auto* const quote = static_cast<const char*>(std::memchr(at_, '"', left));
    if (quote == nullptr) return false;
    text = {at_, static_cast<std::size_t>(quote - at_)};
    at_ = quote + 1;
    return true;
  }

  bool Take(std::uint64_t& number) {
    char first = 0;
    if (!NextCharacter(first)) return false;
    if (first == '-') return Bad("unexpected negative number");
    if (first < '0' || first > '9') return Bad("expected a number");
    constexpr auto kMax = static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());
    const auto [end, error] = std::from_chars(at_, end_, number);
    if (error != std::errc() || number > kMax) return Bad("the number is larger than 2^63 - 1");
    if (end == end_) return false;
    if (*end == '.' || *end == 'e' || *end == 'E')
      return Bad("expected an integer, but found a fraction or an exponent");
    if (first == '0' && end != at_ + 1) return Bad("the number has leading zeros");
    at_ = end;
    return true;
  }

  bool Take(const Fields& fields) {
    if (!Expect('{')) return false;
    unsigned seen = 0;
    char next = 0;
    if (!NextCharacter(next)) return false;
    if (next == '}') {
      ++at_;
      return true;
    }
    do {
      std::string_view name;
      if (!Take(name) || !Expect(':')) return false;
      const auto field = std::ranges::find(fields.all, name, &Field::name);
      if (field == fields.all.end()) {
        return Bad(fmt::format("unknown field \"{}\"{}", Printable(name, 40), fields.where));
      }
      const unsigned bit = 1U << (field - fields.all.begin());
      if ((seen & bit) != 0) return Bad(fmt::format("duplicate field \"{}\"", name));
      seen |= bit;
      if (!std::visit([this](auto* into) { return Take(*into); }, field->into)) return false;
      if (!TakeAny(",}", next)) return false;
    } while (next == ',');
    return true;
  }

  const char* begin_;
  const char* at_;
  const char* end_;
  std::string reason_;
};

// Whether events follow each other as etcd makes them, and which place in their transaction they
// have.
class EventOrder {
 public:
  EventOrder(const ObjectName& name, std::string label) : name_(name), label_(std::move(label)) {}

  // Sets the event's `sub`.
  Status Take(Event& event) {
    RETURN_IF_ERROR(CheckShape(event));
    RETURN_IF_ERROR(CheckRevision(event.main));
    if (event.main != last_main_) {
      last_main_ = event.main;
      next_sub_ = 0;
      first_.assign(event.key);
      few_.clear();
      if (!many_.empty()) many_ = {};
    }
    if (next_sub_ == kMaxTransaction) {
      return Fail(ErrorKind::kRefused, "delta-too-large",
                  fmt::format("read delta snapshot {}: revision {} has more than {} changes",
                              label_, event.main, kMaxTransaction),
                  "check where the file came from; etcd does not write transactions of this size");
    }
    if (next_sub_ > 0 && !Note(event.key)) {
      return Refuse("delta-duplicate-key", fmt::format("revision {} changes key {} twice",
                                                       event.main, Printable(event.key, 80)));
    }
    event.sub = next_sub_++;
    return {};
  }

  // After the last event.
  Status Finish() const {
    if (last_main_ == 0) {
      return Refuse(
          "delta-empty",
          fmt::format("the file contains no events, but its name indicates revisions {} to {}",
                      name_.start, name_.last));
    }
    if (name_.last != 0 && last_main_ != name_.last) {
      return Refuse("delta-short",
                    fmt::format("the file ends at revision {}, but its name indicates {}",
                                last_main_, name_.last));
    }
    return {};
  }

 private:
  std::unexpected<Error> Refuse(std::string_view code, const std::string& reason) const {
    return Fail(
        ErrorKind::kDataDamaged, code, fmt::format("read delta snapshot {}: {}", label_, reason),
        Offer(
            "download the file again[, or restore to an earlier revision with <--to-revision> {}]",
            name_.start > 0 ? name_.start - 1 : 0));
  }

  Status CheckShape(const Event& event) const {
    const auto refuse = [&](std::string_view reason) {
      return Refuse("delta-event", fmt::format("revision {}: {}", event.main, reason));
    };
    if (event.main == 0) return refuse("an event has no revision");
    if (event.key.empty()) return refuse("an event has no key");
    if (event.tombstone) {
      if (event.value.empty() && event.create_revision == 0 && event.version == 0 &&
          event.lease == 0) {
        return {};
      }
      return refuse("a delete event has fields other than the key and the revision");
    }
    if (event.create_revision == 0 || event.create_revision > event.main) {
      return refuse(fmt::format("invalid create revision {}", event.create_revision));
    }
    // A key gets version 1 when it is created and at most one more with every later revision.
    const bool is_new = event.create_revision == event.main;
    const std::uint64_t most = event.main - event.create_revision + 1;
    if (event.version == 0 || event.version > most || is_new != (event.version == 1)) {
      return refuse(fmt::format("version {} is impossible for a key created at revision {}",
                                event.version, event.create_revision));
    }
    return {};
  }

  Status CheckRevision(std::uint64_t main) const {
    if (name_.last != 0 && main > name_.last) {
      return Refuse(
          "delta-beyond-name",
          fmt::format("the file contains revision {}, but its name indicates that it ends at {}",
                      main, name_.last));
    }
    if (last_main_ == 0) {
      if (name_.start == 0) return {};
      if (main < name_.start) {
        return Refuse("delta-order",
                      fmt::format("the file starts at revision {}, but its name indicates {}", main,
                                  name_.start));
      }
      if (main > name_.start) {
        return Refuse("delta-hole",
                      fmt::format("revisions {} to {} are missing from the start of the file",
                                  name_.start, main - 1));
      }
      return {};
    }
    if (main < last_main_) {
      return Refuse("delta-order",
                    fmt::format("revisions are out of order: {} follows {}", main, last_main_));
    }
    if (main > last_main_ + 1) {
      return Refuse("delta-hole",
                    fmt::format("gap in the revisions: {} follows {}", main, last_main_));
    }
    return {};
  }

  // False when the transaction has the key already. Not asked for its first one: most have no other.
  bool Note(std::string_view key) {
    constexpr std::size_t kFew = 16;
    constexpr std::hash<std::string_view> kHashOf;
    if (few_.empty()) few_.push_back(kHashOf(first_));
    const std::uint64_t hash = kHashOf(key);
    if (std::ranges::find(few_, hash) != few_.end()) return false;
    if (few_.size() == kFew) return many_.insert(hash).second;
    few_.push_back(hash);
    return true;
  }

  ObjectName name_;
  std::string label_;
  std::uint64_t last_main_ = 0;  // 0: no event yet
  std::uint64_t next_sub_ = 0;
  // Hashes of the keys of the current transaction: the first few, and all others when there are
  // many. With a million keys the chance that two different ones are taken for one is below 10^-7,
  // and then a restore is refused, not wrong.
  std::string first_;  // key
  std::vector<std::uint64_t> few_;
  std::unordered_set<std::uint64_t> many_;
};

// One delta. The bytes from begin_ to end_ of buffer_ are read, but not parsed. An event that does
// not fit is parsed again from its start when more is there, which the doubling of the buffer keeps
// cheap.
class Delta {
 public:
  Delta(ByteSource& source, const ObjectName& name, const std::string& label)
      : source_(source), order_(name, label), label_(label) {}

  Status ForEach(const std::function<Status(const Event&)>& visit,
                 const std::function<void(std::uint64_t)>& progress) {
    while (true) {
      bool list_ends = false;
      RETURN_IF_ERROR(TakeElement(list_ends));
      if (list_ends) break;
      RETURN_IF_ERROR(Decode());
      RETURN_IF_ERROR(order_.Take(event_));
      RETURN_IF_ERROR(visit(event_));
      ++events_;
      if (progress && events_ % 1024 == 0) progress(source_.stored_position());
    }
    RETURN_IF_ERROR(TakeDigest());
    return order_.Finish();
  }

 private:
  std::unexpected<Error> Refuse(std::string_view code, const std::string& reason) const {
    return Fail(
        ErrorKind::kDataDamaged, code, fmt::format("read delta snapshot {}: {}", label_, reason),
        Offer("download the file again[, or restore to an earlier revision with <--to-revision>]"));
  }
  std::unexpected<Error> TooLarge(const std::string& what) const {
    return Fail(ErrorKind::kRefused, "delta-too-large",
                fmt::format("read delta snapshot {}: {}", label_, what),
                "check where the file came from; etcd does not write events of this size");
  }

  ByteView unparsed() const { return ByteView(buffer_).subspan(begin_, end_ - begin_); }

  // False at the end of the object.
  Result<bool> ReadMore() {
    // All at once: for each event by itself it took a quarter longer.
    hasher_.Update(ByteView(buffer_).first(begin_));
    std::ranges::copy(unparsed(), buffer_.begin());
    dropped_ += begin_;
    end_ -= std::exchange(begin_, 0);
    if (end_ == buffer_.size()) {
      if (end_ >= kLargestBuffer) {
        return TooLarge(fmt::format("byte {}: the event is larger than {}", dropped_,
                                    FormatSize(kLargestBuffer)));
      }
      buffer_.resize(std::clamp(2 * end_, kFirstBuffer, kLargestBuffer));
    }
    ASSIGN_OR_RETURN(const std::size_t count, source_.Read(std::span(buffer_).subspan(end_)));
    end_ += count;
    return count > 0;
  }

  // The next element of the list, with as much more of the object as that takes.
  Status TakeElement(bool& list_ends) {
    for (;;) {
      JsonCursor cursor(AsText(unparsed()));
      event_ = {};
      type_ = 0;
      if (cursor.TakeElement(events_ == 0, event_, type_, list_ends)) {
        begin_ += cursor.position();
        return {};
      }
      if (!cursor.reason().empty()) {
        return Refuse(
            "delta-json",
            fmt::format("byte {}: {}", dropped_ + begin_ + cursor.position(), cursor.reason()));
      }
      ASSIGN_OR_RETURN(const bool more, ReadMore());
      if (!more) {
        return Refuse("delta-truncated",
                      fmt::format("the file is truncated at byte {}, inside the event list",
                                  dropped_ + end_));
      }
    }
  }

  // What follows the list: its digest, and then nothing.
  Status TakeDigest() {
    do {
      ASSIGN_OR_RETURN(const bool more, ReadMore());
      if (!more) break;
    } while (unparsed().size() <= kSha256Size);
    const ByteView rest = unparsed();
    if (rest.size() < kSha256Size) {
      return Refuse("delta-truncated",
                    fmt::format("the SHA-256 checksum is truncated ({} of 32 bytes)", rest.size()));
    }
    if (rest.size() > kSha256Size) {
      return Refuse("delta-trailing-bytes", "unexpected data after the SHA-256 checksum");
    }
    if (!Equal(rest, hasher_.Finish())) {
      return Refuse("delta-hash-mismatch", "SHA-256 checksum mismatch");
    }
    return {};
  }

  // Key and value, from base64.
  Status Decode() {
    const std::size_t key_room = event_.key.size();
    if (decoded_.size() < key_room + event_.value.size()) {
      decoded_.resize(key_room + event_.value.size());
    }
    // Go writes the padding.
    const auto decode = [](std::string_view text, std::span<std::byte> into) {
      return text.size() % 4 == 0 ? DecodeBase64(text, into) : std::nullopt;
    };
    const auto key_size = decode(event_.key, decoded_);
    const auto value_size = decode(event_.value, std::span(decoded_).subspan(key_room));
    if (!key_size || !value_size) {
      return Refuse("delta-json",
                    fmt::format("event {}: the key or value is not valid base64", events_ + 1));
    }
    if (*key_size > kMaxKeySize || *value_size > kMaxValueSize) {
      return TooLarge(fmt::format("event {} is too large (key of {}, value of {})", events_ + 1,
                                  FormatSize(*key_size), FormatSize(*value_size)));
    }
    if (type_ > 1) {
      return Refuse("delta-json", fmt::format("event {}: unknown type {}", events_ + 1, type_));
    }
    event_.tombstone = type_ == 1;
    event_.key = AsText(decoded_).substr(0, *key_size);
    event_.value = AsText(decoded_).substr(key_room, *value_size);
    return {};
  }

  ByteSource& source_;
  EventOrder order_;
  const std::string& label_;
  Bytes buffer_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::uint64_t dropped_ = 0;  // plain bytes before buffer_
  Sha256Hasher hasher_;        // of what was parsed before buffer_
  Bytes decoded_;              // key and value of event_
  Event event_;
  std::uint64_t type_ = 0;
  std::uint64_t events_ = 0;
};

}  // namespace

Status ForEachEvent(ByteSource& source, const ObjectName& name, const std::string& label,
                    const std::function<Status(const Event&)>& visit,
                    const std::function<void(std::uint64_t)>& progress) {
  return Delta(source, name, label).ForEach(visit, progress);
}

Status ForEachEvent(const FileView& files, const StoreObject& delta,
                    const std::function<Status(const Event&)>& visit,
                    const std::function<void(std::uint64_t)>& progress) {
  ASSIGN_OR_RETURN(const auto stored, files.Open(delta.path));
  const auto source = OpenObject(*stored, {delta.name.compression, kMaxDeltaSize, delta.path});
  return ForEachEvent(*source, delta.name, delta.path, visit, progress);
}

}  // namespace rescue::backup
