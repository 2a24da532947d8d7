// The Secret screen: the secret or where to read it, and the PIN of a sealed secret.
#include "rescue/repair/report/image_hints.h"
#include "rescue/unlock/disk/key_holders.h"
#include "rescue/unlock/secret/node_keys.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

std::vector<Place> PlacesToUnlock(const Model& model) {
  if (model.purpose == Purpose::kUndo) return {model.chosen().place};
  std::vector<Place> places = MarkedPlaces(model);
  std::erase_if(places, [&](const Place& place) {
    return !IsEncrypted(place) || model.unlocked.contains(place.luks_uuid);
  });
  return places;
}

// Returns the first disk to unlock if it is not Constellation's, and otherwise null.
const disk::FoundDisk* OtherKindOfDisk(const Model& model) {
  const std::vector<Place> places = PlacesToUnlock(model);
  if (places.empty() || model.purpose == Purpose::kSeal) return nullptr;
  const auto disk = std::ranges::find(model.disks, places.front().disk, &disk::FoundDisk::path);
  const bool is_other = disk != model.disks.end() && !disk->has_state_token && disk->inside.header;
  return is_other ? &*disk : nullptr;
}

bool LacksClosingBrace(std::string_view text) {
  // A passphrase may have a brace too, but does not begin like JSON.
  return text.contains('"') ? std::ranges::count(text, '{') > std::ranges::count(text, '}')
                            : Trimmed(text) == "{";
}

bool IsMasterSecret(std::string_view text) {
  const auto parsed = secret::ParseSecret(SecretBytes::CopyOf(AsBytes(text)));
  return parsed && std::holds_alternative<secret::MasterSecret>(*parsed);
}

// Says what has arrived, without showing any of it or its length.
std::string Acknowledgement(std::string_view text) {
  return IsMasterSecret(text) ? "Master secret received" : "Input received";
}

// ---- what the answers do ----

Effects AskFor(Model& model, SecretStep step) {
  WipeSecret(model);
  model.step = step;
  model.notice.clear();
  model.spots.erase(Screen::kSecret);
  return {};
}

Effects UseSecret(Model& model, SecretFrom from, std::string received = {}) {
  WipeSecret(model);
  model.is_claimed = true;
  if (model.purpose == Purpose::kUndo) return Undo(model, std::move(from));
  if (model.purpose == Purpose::kRescue) {
    return ExamineMarked(model, std::move(from), std::move(received));
  }
  model.to_seal = std::move(from);
  return AskFor(model, SecretStep::kNewPin);
}

Effects UseFile(Model& model, const std::string& path, const std::optional<disk::FoundDisk>& disk) {
  SecretFrom from;
  from.file = path;
  from.disk = disk;
  return UseSecret(model, std::move(from));
}

Effects UseTpm(Model& model, SecretBytes pin) {
  SecretFrom from;
  from.tpm = true;
  from.spend_last_try = !pin.empty() && model.spend_last_try;
  from.pin = std::move(pin);
  return UseSecret(model, std::move(from));
}

Effects Complain(Model& model, std::string text) {
  WipeSecret(model);
  model.notice = {Text(std::move(text), Style::kWarn)};
  return {};
}

// Takes the input, and decrypts it if it is encrypted. If that fails, it says why, and uses up no
// attempt.
std::optional<SecretBytes> TakePlainInput(Model& model) {
  Result<SecretBytes> plain = Fail(secret::AgeError(secret::AgeFault::kOtherKey));
  if (IsInputTooLong(model)) {
    plain = Fail(secret::AgeError(secret::AgeFault::kTooLong));
  } else if (!IsInputEncrypted(model)) {
    plain = model.secret.Take();
  } else if (model.setup.key != nullptr) {
    plain = model.setup.key->Decrypt(AsBytes(model.secret.text()));
  }
  WipeSecret(model);
  if (plain) return *std::move(plain);
  model.notice = ErrorLines(plain.error());
  model.notice.push_back(Text("No attempt was used."));
  return std::nullopt;
}

Effects TakeTypedSecret(Model& model) {
  if (model.secret.empty()) return Complain(model, "Nothing has been typed yet.");
  std::optional<SecretBytes> plain = TakePlainInput(model);
  if (!plain) return {};
  if (plain->empty()) return Complain(model, "The file that was encrypted is empty.");
  const std::string_view text = AsText(plain->Reveal());
  const std::string received = Acknowledgement(text);
  model.may_lack_salt = OtherKindOfDisk(model) == nullptr && !IsMasterSecret(text);
  SecretFrom from;
  from.typed = *std::move(plain);
  return UseSecret(model, std::move(from), received);
}

Effects SkipPin(Model& model) {
  const bool is_optional = model.step == SecretStep::kNewPin && model.setup.secure_boot;
  if (!is_optional) return Complain(model, "Nothing has been typed yet.");
  WipeSecret(model);
  model.new_pin = {};
  return AskToConfirm(model, Purpose::kSeal);
}

Effects TakePin(Model& model) {
  if (model.secret.text().find_first_not_of('\n') == std::string_view::npos) return SkipPin(model);
  std::optional<SecretBytes> plain = TakePlainInput(model);
  if (!plain) return {};
  const bool has_more_lines = Trimmed(AsText(plain->Reveal())).contains('\n');
  SecretBytes pin = secret::FirstLine(*std::move(plain));
  if (has_more_lines || pin.empty()) {
    return Complain(model, "A PIN must be a single line. No attempt was used.");
  }
  if (model.step == SecretStep::kPin) return UseTpm(model, std::move(pin));
  if (model.step == SecretStep::kNewPin) {
    model.new_pin = std::move(pin);
    return AskFor(model, SecretStep::kRepeatPin);
  }
  (void)AskFor(model, SecretStep::kNewPin);
  if (!Equal(std::as_const(pin).Reveal(), std::as_const(model.new_pin).Reveal())) {
    return Complain(model, "The two PINs do not match. Choose the PIN again.");
  }
  return AskToConfirm(model, Purpose::kSeal);
}

Effects BackFromSecret(Model& model) {
  if (model.step != SecretStep::kSecret) return AskFor(model, SecretStep::kSecret);
  WipeSecret(model);
  return GoBack(model);
}

// ---- the questions ----

void AddHiddenField(const Model& model, std::string label, Page& page) {
  Field field{.label = std::move(label), .kind = Field::Kind::kSecret};
  if (model.shows_secret && !model.pasting) {
    constexpr std::size_t kShown = 100;  // more than a field has room for
    const std::string_view text = model.secret.text();
    field.value = text.substr(text.size() - std::min(text.size(), kShown));
    std::ranges::replace_if(field.value, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  }
  field.note = model.shows_secret ? "Ctrl-U clears the input" : "input is hidden; Ctrl-U clears it";
  page.Add(std::move(field), nullptr);
  page.view.takes_secret = true;
  page.view.commands = {{Action::kShowInput, model.shows_secret ? "Hide input" : "Show input"}};
}

void AddDefault(std::string label, Handler handler, Page& page) {
  if (page.view.focus < 0) page.FocusNext();
  page.Add(Choice{std::move(label)}, std::move(handler));
}

void AddGivenSecret(const Model& model, Page& page) {
  if (const std::string& file = model.setup.secret_file; !file.empty()) {
    AddDefault("Read the file " + file, [file](Model& m) { return UseFile(m, file, {}); }, page);
  }
  if (const std::string& file = model.setup.credential; !file.empty()) {
    AddDefault(
        "Use the secret that this machine was started with",
        [file](Model& m) { return UseFile(m, file, {}); }, page);
  }
}

bool HasOwnKeys(const disk::FoundDisk* other_kind) {
  return other_kind != nullptr && (secret::IsTalosVolume(other_kind->partition) ||
                                   disk::HasTpmToken(*other_kind->inside.header));
}

bool CanUseTpm(const Model& model) {
  return model.sealed && model.sealed->has_value() && model.purpose != Purpose::kSeal &&
         !model.is_tpm_spent;
}

bool PrefersTpm(const Model& model) {
  return CanUseTpm(model) && !model.is_key_restricted && !model.has_tpm_refused;
}

void AddTpm(const Model& model, Page& page) {
  if (!CanUseTpm(model)) return;
  if (page.view.focus < 0 && PrefersTpm(model) && !model.declines_given_secret) page.FocusNext();
  page.Add(Choice{"Use the secret in this machine's TPM"}, [](Model& m) {
    m.spend_last_try = false;
    return UseTpm(m, SecretBytes());
  });
}

// A source that the machine was set up with is the default.
void AddSources(const Model& model, const disk::FoundDisk* other_kind, Page& page) {
  if (HasOwnKeys(other_kind)) {
    AddDefault(
        "Try the keys that are on this machine or on the disk",
        [](Model& m) { return UseSecret(m, SecretFrom()); }, page);
  }
  AddGivenSecret(model, page);
  AddTpm(model, page);
  for (const disk::FoundDisk& disk : OtherDisks(model)) {
    const std::string usual = other_kind == nullptr ? "constellation-mastersecret.json" : "";
    page.Add(Choice{"Read a file on " + DescribeOtherDisk(disk)}, [disk, usual](Model& m) {
      m.secret_disk = disk;
      if (m.secret_path.empty()) m.secret_path = usual;
      return AskFor(m, SecretStep::kPath);
    });
  }
  const bool has_open_disk = PlacesToUnlock(model).size() < MarkedPlaces(model).size();
  if (model.purpose == Purpose::kRescue && has_open_disk) {
    page.Add(Choice{"Continue without the locked disks"},
             [](Model& m) { return ExamineMarked(m, std::nullopt); });
  }
  if (model.sealed && model.sealed->has_value() && model.is_tpm_spent) {
    page.Add(
        Choice{.label = "To use the secret in the TPM again, reboot first", .selectable = false},
        nullptr);
  }
}

// `how` is what to do with the command on the workstation. Without a `file`, age reads what is typed.
void OfferEncryption(const Model& model, std::string_view what, std::string_view how,
                     std::string_view file, Page& page) {
  if (model.setup.key == nullptr) return;
  page.Say(fmt::format("To keep {} out of the console's logs, {}, and {} the output:", what, how,
                       model.has_clipboard ? "paste" : "enter"));
  page.Say(Line{"", model.setup.key->CommandFor(file), Style::kCommand, 4});
}

// Says what has arrived, and what is still missing.
void AcknowledgeInput(const Model& model, Page& page) {
  const std::string_view text = model.secret.text();
  const auto say = [&](std::string words, Style style) {
    page.view.notice.push_back(Text(std::move(words), style));
  };
  if (IsInputTooLong(model)) return say("The input is larger than 64 KiB.", Style::kBad);
  // Parsing the text again for each pasted character would be slow.
  if (text.empty() || (model.pasting && !LacksClosingBrace(text))) return;
  const bool is_encrypted = IsInputEncrypted(model);
  if (AwaitsMoreLines(model)) {
    return say(is_encrypted ? fmt::format("The encrypted text is cut off: its END line is missing. "
                                          "{} the rest, or all of it again. Ctrl-U starts over.",
                                          model.has_clipboard ? "Paste" : "Enter")
                            : "Input received, but not the closing brace yet.",
               Style::kWarn);
  }
  if (!is_encrypted && model.step != SecretStep::kSecret) return;
  say((is_encrypted ? "Encrypted input received" : Acknowledgement(text)) +
          (model.secret_ends == 0 ? ". Press Enter." : "."),
      Style::kGood);
}

void SayWhySecretIsNeeded(const Model& model, Page& page) {
  std::vector<std::string> names;
  for (const Place& place : PlacesToUnlock(model)) names.push_back(place.Name());
  if (model.purpose == Purpose::kSeal) {
    page.Say("A secret that is sealed to this machine's TPM unlocks the disks in a later rescue.");
  } else if (model.purpose == Purpose::kUndo) {
    page.Say("The disk key was wiped from memory when the rescue finished. Undo needs it again.");
  } else {
    page.Say(
        fmt::format("{} {} encrypted.", JoinWithAnd(names), Plural(names.size(), "is", "are")));
  }
}

void SayHowToEnterIt(const Model& model, const disk::FoundDisk* other_kind, Page& page) {
  if (other_kind == nullptr) {
    if (model.setup.key == nullptr)
      return page.Say("Enter the content of constellation-mastersecret.json, or a disk's key.");
    if (!model.has_clipboard) {
      page.Say(
          "The serial console saves you the typing. Here, type the content "
          "of constellation-mastersecret.json, or one disk's key in hex or base64.");
    }
    OfferEncryption(model, "the master secret", "run this on your workstation",
                    "constellation-mastersecret.json", page);
    if (model.has_clipboard)
      page.Say("You can also paste the file itself, or one disk's key in hex or base64.");
    return;
  }
  if (secret::IsTalosVolume(other_kind->partition)) {
    page.Say(
        "Enter the machine's UUID as its hypervisor shows it, or the passphrase from the Talos "
        "configuration.");
  }
  const auto known = disk::CheckKeysAreKnown(*other_kind, *other_kind->inside.header);
  if (!known) {
    page.Say(
        ErrorLines(model.setup.appliance ? report::ForRescueImage(known.error()) : known.error()));
  }
  OfferEncryption(
      model, "the secret",
      "run this on your workstation, type the secret and Ctrl-D (or add a key file's name)", "",
      page);
}

bool WasSecretGiven(const Model& model) {
  return model.setup.has_secret_file || !model.setup.credential.empty();
}

// Whether the program or the TPM has a secret, and nothing speaks against using it.
bool NeedsOnlyEnter(const Model& model) {
  const bool is_given =
      WasSecretGiven(model) || (PrefersTpm(model) && !HasOwnKeys(OtherKindOfDisk(model)));
  const bool was_tried = model.tries > 0 || !model.notice.empty() ||
                         (model.purpose == Purpose::kRescue && !model.unlocked.empty());
  return is_given && !was_tried && !model.declines_given_secret && model.secret.empty();
}

void AskForTheSecret(const Model& model, Page& page) {
  const disk::FoundDisk* const other_kind = OtherKindOfDisk(model);
  SayWhySecretIsNeeded(model, page);
  if (NeedsOnlyEnter(model)) {
    page.view.question = WasSecretGiven(model)
                             ? "The secret has been given already. Press Enter to use it."
                             : "The secret is sealed to the TPM. Press Enter to use it.";
    page.view.takes_secret = true;  // Typing or pasting one shows the field, and is not echoed.
    page.on_enter = TakeTypedSecret;
    WasSecretGiven(model) ? AddGivenSecret(model, page) : AddTpm(model, page);
    page.Add(Choice{"Use another secret"}, [](Model& m) {
      m.declines_given_secret = true;
      return AskFor(m, SecretStep::kSecret);
    });
    return;
  }
  const bool is_passphrase = other_kind != nullptr && !secret::IsTalosVolume(other_kind->partition);
  page.view.question = is_passphrase ? "What is the disk's passphrase?" : "What is the secret?";
  if (model.tries > 0) page.view.question += fmt::format(" (attempt {} of 3)", model.tries + 1);
  AddHiddenField(model, is_passphrase ? "Passphrase" : "Secret", page);
  AddSources(model, other_kind, page);
  SayHowToEnterIt(model, other_kind, page);
  page.on_enter = TakeTypedSecret;
  AcknowledgeInput(model, page);
}

void AskForPath(const Model& model, Page& page) {
  page.view.question = fmt::format("Where is the secret file on {}?", model.secret_disk->path);
  page.Add(Field{.label = "Path", .value = model.secret_path},
           [](Model& m, std::string_view value) { m.secret_path = value; });
  page.Add(Choice{"Read the file"},
           [](Model& m) { return UseFile(m, m.secret_path, m.secret_disk); });
}

void AskForPin(const Model& model, Page& page) {
  if (model.step == SecretStep::kPin) {
    page.Say("The secret in the TPM is protected by a PIN.");
    if (model.pin_tries) {
      page.Say(fmt::format("{} of {} {} left before the TPM locks.", model.pin_tries->left,
                           Plural(model.pin_tries->allowed, "# attempt", "# attempts"),
                           Plural(model.pin_tries->left, "is", "are")));
    }
    page.view.question = "What is the PIN?";
  } else {
    page.Say(model.setup.secure_boot
                 ? "Secure Boot is on, so you may leave the PIN empty. Without a PIN, the sealed "
                   "secret cannot use a backup or a second disk, which a corrupt member may need."
                 : "Secure Boot is off, so the secret needs a PIN. Otherwise anyone who boots "
                   "another system on this machine could read it.");
    page.view.question = model.step == SecretStep::kNewPin ? "Choose a PIN to protect the secret."
                                                           : "Repeat the PIN.";
  }
  OfferEncryption(model, "the PIN", "run this on your workstation, type the PIN and Ctrl-D", "",
                  page);
  AddHiddenField(model, "PIN", page);
  AcknowledgeInput(model, page);
  page.on_enter = TakePin;
}

}  // namespace

Page SecretPage(const Model& model) {
  Page page = Blank(model);
  if (model.step == SecretStep::kSecret) {
    AskForTheSecret(model, page);
  } else if (model.step == SecretStep::kPath) {
    AskForPath(model, page);
  } else {
    AskForPin(model, page);
  }
  page.on_back = BackFromSecret;
  return page;
}

Effects AskForSecret(Model& model, Purpose purpose) {
  model.purpose = purpose;
  model.tries = 0;
  (void)Open(model, Screen::kSecret);
  return AskFor(model, SecretStep::kSecret);
}

Effects AskForMasterSecret(Model& model) {
  Jump(model, Screen::kDisks, {});
  model.unlocked.clear();
  model.is_key_restricted = true;
  return AskForSecret(model, Purpose::kRescue);
}

bool IsInputEncrypted(const Model& model) {
  return secret::IsEncrypted(AsBytes(model.secret.text()));
}

bool IsInputTooLong(const Model& model) { return model.secret.size() > secret::kMaxAgeInput; }

bool AwaitsMoreLines(const Model& model) {
  const std::string_view text = model.secret.text();
  if (IsInputTooLong(model)) return false;
  if (IsInputEncrypted(model)) return secret::AwaitsMoreArmor(text);
  return model.step == SecretStep::kSecret && LacksClosingBrace(text);
}

}  // namespace rescue::tui
