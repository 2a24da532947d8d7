// What is pasted: kept in secret memory until its end is known, and judged as a whole. A secret may
// be pasted anywhere by mistake, so it fires no keys, and what is no answer is neither shown nor
// kept.

#include "tui/screens.h"

namespace rescue::tui {
namespace {

// A script sends Enter or Tab with its text.
std::string_view KeysAtEnd(std::string_view text) {
  return text.substr(std::min(text.find_last_not_of("\n\t") + 1, text.size()));
}

// Whether the text is a host name with a number and a word that nodes are named with, as "cp-1" is.
bool IsNodeName(std::string_view text) {
  constexpr std::size_t kNone = std::string_view::npos;
  constexpr std::string_view kWords[] = {"control", "cp-", "etcd", "ip-", "master", "node"};
  const auto begins_a_word = [&](std::string_view word) {
    return text.starts_with(word) || text.contains(fmt::format("-{}", word));
  };
  return text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == kNone &&
         text.find_first_of("0123456789") != kNone && std::ranges::any_of(kWords, begins_a_word);
}

// In a field that takes text: as if it had been typed.
std::optional<Effects> Insert(Model& model, const View& view, bool typed_keys) {
  if (!view.TypesText() || view.takes_secret) return std::nullopt;
  const auto field = static_cast<std::size_t>(view.focus);
  const std::string_view all = model.secret.text();
  std::string keys(KeysAtEnd(all));
  const std::string_view text = all.substr(0, all.size() - keys.size());
  if (text.empty() || LooksLikeSecret(text)) return std::nullopt;
  const Field& target = view.fields[field];
  const std::string value = (target.hidden ? "" : target.value) + std::string(text);
  Effects effects = Fill(model, field, value);
  const auto begins_with_value = [&](const std::string& word) { return word.starts_with(value); };
  const bool may_show = target.kind == Field::Kind::kConfirm
                            ? std::ranges::any_of(target.words, begins_with_value)
                            : MayShowPasted(model, target, text);
  if (may_show) {
    model.hidden_fields.erase({model.screen, field});
  } else {
    model.hidden_fields.emplace(model.screen, field);
  }
  WipeSecret(model);
  if (!typed_keys) keys.clear();
  for (const char key : keys) {
    const auto kind = key == '\t' ? Key::Kind::kTab : Key::Kind::kEnter;
    for (auto& effect : Press(model, Key{kind})) effects.push_back(std::move(effect));
  }
  return effects;
}

}  // namespace

// Names, addresses, paths and numbers have none of this: the characters of JSON and of a key's URI,
// or a word as long as a key, or one that changes between letters, capitals and digits as often as
// base64 does.
bool LooksLikeSecret(std::string_view text) {
  constexpr std::size_t kLongWord = 40;  // 32 bytes have 43 characters, or 64 digits
  constexpr std::size_t kWord = 12;
  if (text.find_first_of("{}\"\n") != std::string_view::npos || text.contains("key=")) return true;
  std::size_t length = 0;
  std::size_t changes = 0;
  int last = 0;
  unsigned kinds = 0;
  for (const char c : text) {
    const int kind = c >= 'a' && c <= 'z'     ? 1
                     : c >= 'A' && c <= 'Z'   ? 2
                     : (c >= '0' && c <= '9') ? 4
                     : c == '+' || c == '='   ? 8
                                              : 0;
    if (kind == 0) {
      length = changes = 0;
      kinds = 0;
    } else {
      ++length;
      if (length > 1 && kind != last) ++changes;
      kinds |= static_cast<unsigned>(kind);
    }
    last = kind;
    if (length >= kLongWord) return true;
    if (length >= kWord && (kinds & 3U) == 3U && changes * 5 >= length * 2) return true;
  }
  return false;
}

// A name and a passphrase look alike, and so do a number and a PIN. An address may hold a password.
bool MayShowPasted(const Model& model, const Field& field, std::string_view text) {
  const bool is_address = text.starts_with("http://") || text.starts_with("https://");
  if ((is_address && !text.contains('@')) || text.starts_with("/")) return true;
  return compat::Contains(KnownNames(model), text) || (field.is_name && IsNodeName(text));
}

std::string HiddenText(std::string_view value) {
  return fmt::format("({} pasted, not shown)",
                     Plural(ToCells(value).size(), "# character", "# characters"));
}

void RefusePaste(Model& model, bool more_may_follow) {
  WipeSecret(model);
  model.refused_until = model.now + (more_may_follow ? kQuietMilliseconds : 0);
}

bool BelongsToRefused(const Model& model, const Key& key) {
  const bool text = key.kind == Key::Kind::kCharacter || key.kind == Key::Kind::kEnter ||
                    key.kind == Key::Kind::kTab || key.kind == Key::Kind::kPasteBegin ||
                    key.kind == Key::Kind::kPasteEnd;
  return text && model.refused_until > model.now;
}

Effects PressInPaste(Model& model, const View& view, const Key& key) {
  if (key.kind == Key::Kind::kPasteBegin) {
    if (view.takes_secret) {
      model.notice.clear();
      model.spots[Screen::kSecret].focus = 0;
    } else {
      WipeSecret(model);
    }
    model.pasting = true;
  } else if (key.kind == Key::Kind::kCharacter) {
    model.secret.Add(key.character);
  } else if (key.kind == Key::Kind::kEnter || key.kind == Key::Kind::kTab) {
    model.secret.Add(key.kind == Key::Kind::kEnter ? "\n" : "\t");
  } else if (key.kind == Key::Kind::kPasteEnd) {
    model.pasting = false;
    const bool found = key.number != 0;
    if (view.takes_secret) {
      const bool has_ended =
          IsInputTooLong(model) || (found && model.secret.text().ends_with('\n'));
      return has_ended ? EndSecretLine(model) : Effects{};
    }
    if (auto effects = Insert(model, view, found)) return *std::move(effects);
    RefusePaste(model, found);
  }
  return {};
}

}  // namespace rescue::tui
