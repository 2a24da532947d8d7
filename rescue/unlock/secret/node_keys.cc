#include "rescue/unlock/secret/node_keys.h"

#include <cctype>

#include "rescue/common/base/text_encoding.h"

namespace rescue::secret {
namespace {

constexpr std::string_view kTalosVolumes[] = {"EPHEMERAL", "ETCD", "STATE"};
constexpr std::size_t kSaltSize = 32;  // bytes

SecretBytes Joined(ByteView first, ByteView second) {
  SecretBytes whole(first.size() + second.size());
  std::ranges::copy(second, std::ranges::copy(first, whole.Reveal().begin()).out);
  return whole;
}

// It may as well be a passphrase, of which no copy is made.
std::optional<std::string> MachineUuid(ByteView text) {
  constexpr std::string_view kBetween = " -{}\"'\t\r\n";
  const std::string_view whole = AsText(text);
  const std::string_view shown = whole.substr(whole.find_last_of("=:") + 1);
  std::size_t digits = 0;
  for (const char letter : shown) {
    if (std::isxdigit(static_cast<unsigned char>(letter)) != 0) {
      ++digits;
    } else if (!kBetween.contains(letter)) {
      return std::nullopt;
    }
  }
  if (digits != 32) return std::nullopt;
  const auto uuid = ParseUuid(shown);
  return uuid ? std::optional(*uuid) : std::nullopt;
}

// The value behind "passphrase:", as YAML or JSON have it on one line.
std::optional<SecretBytes> PassphraseIn(std::string_view line) {
  constexpr std::string_view kName = "passphrase";
  const std::size_t at = line.find(kName);
  if (at == std::string_view::npos || Trimmed(line).starts_with('#')) return std::nullopt;
  const bool in_braces = line.substr(0, at).contains('{');
  line = line.substr(at + kName.size());
  if (line.starts_with('"')) line.remove_prefix(1);
  if (!line.starts_with(':')) return std::nullopt;
  line = Trimmed(line.substr(1));
  if (line.empty()) return std::nullopt;
  const char quote = line.front();
  if (quote != '"' && quote != '\'') {
    line = line.substr(0, std::min(line.find(" #"),
                                   in_braces ? line.find_first_of(",}") : std::string_view::npos));
    return SecretBytes::CopyOf(AsBytes(Trimmed(line)));
  }
  SecretBytes value(line.size());
  std::size_t size = 0;
  for (std::size_t i = 1; i < line.size(); ++i) {
    // '' in single quotes and \" in double ones stand for the quote itself.
    const bool escaped =
        i + 1 < line.size() && (quote == '"' ? line[i] == '\\' : line.substr(i, 2) == "''");
    if (escaped) ++i;
    if (!escaped && line[i] == quote) break;
    value.Reveal()[size++] = static_cast<std::byte>(line[i]);
  }
  value.Shrink(size);
  return value;
}

// Without line breaks, and without empty ones.
std::vector<std::string_view> LinesOf(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    if (end > 0) lines.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

// "diskSalt:" and a list of numbers, one for each byte.
SecretBytes ReadSalt(const SecretBytes& file) {
  constexpr std::string_view kName = "diskSalt:";
  const std::string_view text = AsText(file.Reveal());
  const std::size_t start = text.find(kName);
  SecretBytes salt(kSaltSize);
  std::size_t size = 0;
  bool in_number = false;
  for (std::size_t i = start == std::string_view::npos ? text.size() : start + kName.size();
       i < text.size(); ++i) {
    const bool digit = std::isdigit(static_cast<unsigned char>(text[i])) != 0;
    if (digit && !in_number && ++size > kSaltSize) return {};
    if (digit) {
      std::byte& byte = salt.Reveal()[size - 1];
      byte = static_cast<std::byte>(std::to_integer<int>(byte) * 10 + (text[i] - '0'));
    }
    in_number = digit;
  }
  return size == kSaltSize ? std::move(salt) : SecretBytes();
}

// Of a text that has several, and not of a key of random bytes.
std::vector<std::string_view> PassphrasesIn(std::string_view text) {
  constexpr std::size_t kMost = 16;
  const bool is_binary = std::ranges::any_of(text, [](char letter) {
    return static_cast<unsigned char>(letter) < ' ' && letter != '\n' && letter != '\r';
  });
  auto lines = is_binary ? std::vector<std::string_view>() : LinesOf(text);
  if (lines.size() == 1 || lines.size() > kMost) lines.clear();
  return lines;
}

// Returns all that was given, and each of its lines.
std::vector<ByteView> KeyFileReadings(const Secret& secret) {
  const auto* key = std::get_if<DiskKey>(&secret);
  const auto* passphrase = std::get_if<Passphrase>(&secret);
  const ByteView file = key != nullptr          ? key->file.Reveal()
                        : passphrase != nullptr ? passphrase->file.Reveal()
                                                : ByteView();
  if (file.empty()) return {};
  std::vector<ByteView> readings = {file};
  for (const std::string_view line : PassphrasesIn(AsText(file))) readings.push_back(AsBytes(line));
  return readings;
}

}  // namespace

bool IsTalosVolume(std::string_view partition) {
  return compat::Contains(kTalosVolumes, partition);
}

TalosState ReadTalosState(const SecretBytes& config, const SecretBytes& salt) {
  TalosState state;
  state.salt = ReadSalt(salt);
  state.asks_machine = config.empty();
  for (const std::string_view line : LinesOf(AsText(config.Reveal()))) {
    if (auto passphrase = PassphraseIn(line)) {
      state.passphrases.push_back({*std::move(passphrase)});
    }
    if (Trimmed(line).starts_with('#')) continue;
    state.asks_salt = state.asks_salt || line.contains("lockToState: true");
    state.asks_machine = state.asks_machine || line.contains("nodeID:");
  }
  return state;
}

Result<std::vector<DiskKey>> KeysFor(const Secret& secret, std::string_view luks_uuid,
                                     std::string_view partition) {
  std::vector<DiskKey> keys;
  ASSIGN_OR_RETURN(DiskKey plain, KeyFor(secret, luks_uuid));
  const auto* key = std::get_if<DiskKey>(&secret);
  const auto* passphrase = std::get_if<Passphrase>(&secret);
  const ByteView typed = key != nullptr          ? std::as_const(key->text).Reveal()
                         : passphrase != nullptr ? std::as_const(passphrase->bytes).Reveal()
                                                 : ByteView();
  const auto uuid = MachineUuid(typed);
  const auto add_machine = [&](std::span<const std::string_view> volumes) {
    for (const std::string& order : {*uuid, SwapUuid(*uuid)}) {
      for (const std::string_view volume : volumes) {
        keys.push_back({Joined(AsBytes(order), AsBytes(volume))});
      }
    }
  };
  const bool is_talos = IsTalosVolume(partition);
  if (uuid && is_talos) add_machine({&partition, 1});
  // 64 digits, or base64 of 32 bytes, are also how many a passphrase is made.
  if (key != nullptr && !typed.empty()) keys.push_back({SecretBytes::CopyOf(typed)});
  keys.push_back(std::move(plain));
  if (passphrase != nullptr && !typed.empty()) {
    const ByteView trimmed = AsBytes(Trimmed(AsText(typed)));
    keys.push_back({trimmed.size() < typed.size() ? SecretBytes::CopyOf(trimmed)
                                                  : Joined(typed, AsBytes("\n"))});
    // A group's disks may have a passphrase each.
    for (const std::string_view line : PassphrasesIn(AsText(typed))) {
      keys.push_back({SecretBytes::CopyOf(AsBytes(line))});
    }
  }
  for (const ByteView candidate : KeyFileReadings(secret)) {
    const auto is_same = [&](const DiskKey& tried) {
      return Equal(tried.bytes.Reveal(), candidate);
    };
    if (std::ranges::none_of(keys, is_same)) keys.push_back({SecretBytes::CopyOf(candidate)});
  }
  // An image of the partition alone has no name.
  if (uuid && !is_talos) add_machine(kTalosVolumes);
  return keys;
}

std::vector<DiskKey> WithSalt(std::vector<DiskKey> keys, const TalosState& state) {
  if (state.salt.empty()) return keys;
  std::vector<DiskKey> salted;
  salted.reserve(keys.size());
  for (const DiskKey& key : keys) {
    salted.push_back({Joined(key.bytes.Reveal(), state.salt.Reveal()), key.own_data_only});
  }
  if (state.asks_salt) std::swap(keys, salted);
  std::ranges::move(salted, std::back_inserter(keys));
  return keys;
}

}  // namespace rescue::secret
