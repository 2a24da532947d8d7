// Secret: where from, and then the secret itself or its path.
#include "rescue/disk/key_holders.h"
#include "rescue/secret/node_keys.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

// The encrypted disk that was chosen; null when it is not known any more.
const disk::FoundDisk* EncryptedDisk(const Model& model) {
  for (const disk::FoundDisk& disk : model.disks) {
    const auto is_it = [&](const Place& place) {
      return place.disk == disk.path && !place.luks_uuid.empty();
    };
    if (model.for_undo ? is_it(model.place) : std::ranges::any_of(model.places, is_it)) {
      return &disk;
    }
  }
  return nullptr;
}

bool IsConstellation(const disk::FoundDisk* disk) {
  return disk == nullptr || disk->has_state_token || !disk->inside.header;
}

Choice Explained(std::string label, std::string detail) {
  return {std::move(label), {Text(std::move(detail))}};
}

Choice DescribeTpm(const Model& model) {
  Choice choice{"this machine's TPM"};
  if (model.sealed && !*model.sealed) {
    choice.selectable = false;
    choice.details = {Text("not usable: " + model.sealed->error().message, Style::kDim)};
    return choice;
  }
  const std::string place = model.sealed ? " in " + model.sealed->value() : "";
  choice.details = {Text("found a sealed secret" + place +
                         "; only this rescue image can unseal it, and a PIN may be required")};
  return choice;
}

Choice DescribeTyping(const disk::FoundDisk* opened) {
  std::string what =
      "the content of constellation-mastersecret.json, or the key as a kms:// URI, hex or base64";
  if (!IsConstellation(opened)) {
    what = secret::IsTalosVolume(opened->partition)
               ? "the machine's UUID as shown by its hypervisor, or the passphrase from the Talos "
                 "configuration"
               : "the disk's passphrase";
  }
  Choice typed = Explained("type or paste it", "input is hidden; enter " + what);
  typed.takes_secret = true;
  return typed;
}

// What can be chosen, in its order.
struct Source {
  enum class Kind { kNothing, kFile, kTpm, kTyped, kOtherDisk };
  Kind kind = Kind::kTyped;
  Choice choice;
  std::string file = {};
  std::optional<disk::FoundDisk> disk = {};
};

std::vector<Source> Sources(const Model& model) {
  using enum Source::Kind;
  std::vector<Source> sources;
  const disk::FoundDisk* const opened = EncryptedDisk(model);
  if (!IsConstellation(opened) &&
      (secret::IsTalosVolume(opened->partition) || disk::HasTpmToken(*opened->inside.header))) {
    sources.push_back({kNothing, Explained("keys available on this machine or on the disk",
                                           "the wizard tries the TPM, the machine's UUID and any "
                                           "unencrypted Talos configuration")});
  }
  if (const std::string& file = model.setup.secret_file; !file.empty()) {
    sources.push_back(
        {kFile,
         Explained("the file " + file, "this file was specified when the wizard was started"),
         file});
  }
  if (const std::string& file = model.setup.credential; !file.empty()) {
    sources.push_back({kFile,
                       Explained("the credential etcd-rescue.master-secret",
                                 "this credential was passed to the machine at startup"),
                       file});
  }
  const bool sealed = !model.sealed || model.sealed->has_value();
  if (model.setup.tpm && sealed) sources.push_back({kTpm, DescribeTpm(model)});
  sources.push_back({kTyped, DescribeTyping(opened)});
  for (const auto& disk : OtherDisks(model)) {
    const std::string detail =
        "file system: " + disk.content + "; the disk is mounted to read the file";
    sources.push_back({kOtherDisk, Explained("a file on " + disk.path, detail), "", disk});
  }
  // Said, so that nobody looks for it.
  if (model.setup.tpm && !sealed) sources.push_back({kTpm, DescribeTpm(model)});
  return sources;
}

std::string PlacesText(const Model& model) {
  if (model.for_undo) return model.place.Name();
  std::string text;
  for (const auto& place : model.places) text += (text.empty() ? "" : ", ") + place.Name();
  return text;
}

// What is typed into it is never shown.
void AddHiddenField(std::string label, View& view) {
  view.question = label + " (input is hidden)";
  view.fields = {{.label = std::move(label), .kind = Field::Kind::kSecret}};
  view.focus = 0;
}

void AskForSecret(const disk::FoundDisk* disk, View& view) {
  view.body.push_back(Text(""));
  const bool own_words = !IsConstellation(disk) && !secret::IsTalosVolume(disk->partition);
  view.body.push_back(Text(
      own_words
          ? "Type the disk's passphrase and press Enter. Your input is hidden, including its "
            "length. Press Ctrl-U to clear the input, or Esc to read the passphrase from a file."
          : "Type or paste the secret and press Enter. Your input is hidden, including its length. "
            "The secret may have several lines. Press Ctrl-U to clear it."));
  AddHiddenField(own_words ? "Passphrase" : "Secret", view);
}

void AskForPath(const Model& model, View& view) {
  const std::string note =
      fmt::format("location of the secret file on {}", model.secret_disk->path);
  view.fields = {{.label = "path", .value = model.secret_path, .note = note}};
  view.choices = {{"Read the file and unlock the disk"}};
}

void AskForPin(const Model& model, View& view) {
  if (model.pin_tries) {
    view.body.push_back(
        Labelled("attempts", fmt::format("{} of {} left before the TPM locks",
                                         model.pin_tries->left, model.pin_tries->allowed)));
  }
  view.body.push_back(Text(""));
  view.body.push_back(
      Text("The secret in the TPM is protected by a PIN. Type the PIN and press Enter. Your input "
           "is hidden, including its length. Press Ctrl-U to clear it."));
  AddHiddenField("PIN", view);
}

View ShowSecret(const Model& model) {
  View view = Blank(model);
  const std::string what = model.for_undo ? "Unlock the disk again to undo the rescue."
                                          : "How do you want to unlock the disk?";
  view.body = {Text(what, Style::kStrong), Labelled("disk", PlacesText(model))};
  if (const disk::FoundDisk* disk = EncryptedDisk(model); !IsConstellation(disk)) {
    const auto known = disk::CheckKeysAreKnown(*disk, *disk->inside.header);
    if (!known) std::ranges::move(ErrorLines(known.error()), std::back_inserter(view.body));
  }
  if (model.for_undo) {
    view.body.push_back(Text("The disk key was wiped from memory when the rescue finished."));
  }
  if (model.tries > 0) {
    view.body.push_back(Labelled("attempt", fmt::format("{} of 3", model.tries + 1), Style::kWarn));
  }
  view.question = "Number";
  switch (model.step) {
    case SecretStep::kSource:
      for (const auto& source : Sources(model)) view.choices.push_back(source.choice);
      break;
    case SecretStep::kTyping:
      AskForSecret(EncryptedDisk(model), view);
      break;
    case SecretStep::kPath:
      AskForPath(model, view);
      break;
    case SecretStep::kPin:
      AskForPin(model, view);
      break;
  }
  // A secret is pasted before anything was chosen, too.
  view.takes_secret = model.step != SecretStep::kPath;
  view.commands = {{Action::kContinue, 0, 0, "Continue"}, {Action::kBack, 'b', 0, "Back"}};
  return view;
}

Effects Unlock(Model& model, SecretFrom from) {
  return model.for_undo ? Undo(model, std::move(from))
                        : LookAt(model, model.places, std::move(from));
}

SecretFrom FromFile(const std::string& path, const std::optional<disk::FoundDisk>& disk) {
  SecretFrom from;
  from.file = path;
  from.disk = disk;
  return from;
}

SecretFrom FromTpm(SecretBytes pin, bool spend_last_try) {
  SecretFrom from;
  from.tpm = true;
  from.pin = std::move(pin);
  from.spend_last_try = spend_last_try;
  return from;
}

Effects ChooseSource(Model& model, std::size_t choice) {
  if (model.step == SecretStep::kPath) {
    return Unlock(model, FromFile(model.secret_path, model.secret_disk));
  }
  const Source source = Sources(model)[choice];
  model.notice.clear();
  switch (source.kind) {
    case Source::Kind::kNothing:
      return Unlock(model, SecretFrom());
    case Source::Kind::kTyped:
      BeginSecret(model);
      return {};
    case Source::Kind::kOtherDisk:
      model.step = SecretStep::kPath;
      model.secret_disk = source.disk;
      if (model.secret_path.empty() && IsConstellation(EncryptedDisk(model))) {
        model.secret_path = "constellation-mastersecret.json";
      }
      model.spots[Screen::kSecret].focus = 0;
      return {};
    case Source::Kind::kTpm:
      model.spend_last_try = false;
      return Unlock(model, FromTpm(SecretBytes(), false));
    case Source::Kind::kFile:
      break;
  }
  return Unlock(model, FromFile(source.file, std::nullopt));
}

Effects FillPath(Model& model, std::size_t, std::string_view value) {
  if (model.step == SecretStep::kPath) model.secret_path = std::string(value);
  return {};
}

Effects ContinueFromSecret(Model& model) {
  if (model.step == SecretStep::kSource || model.step == SecretStep::kPath) {
    return ChooseSource(model, 0);
  }
  if (model.secret.empty()) return {};
  const bool is_pin = model.step == SecretStep::kPin;
  if (is_pin) {
    model.secret.Shorten(model.secret.text().find_last_not_of('\n') + 1);
    if (model.secret.text().contains('\n')) {
      WipeSecret(model);
      model.notice = {Text("A PIN must be a single line. No attempt was used.", Style::kWarn)};
      return {};
    }
  }
  SecretBytes typed = model.secret.Take();
  WipeSecret(model);
  if (is_pin) return Unlock(model, FromTpm(std::move(typed), model.spend_last_try));
  SecretFrom from;
  from.typed = std::move(typed);
  return Unlock(model, std::move(from));
}

Effects BackFromSecret(Model& model) {
  WipeSecret(model);
  if (model.step != SecretStep::kSource) {
    model.step = SecretStep::kSource;
    model.notice.clear();
    return {};
  }
  if (model.for_undo) {
    GoTo(model, model.applied || model.undone ? Screen::kReport : Screen::kDiagnosis);
    model.for_undo = false;
    return {};
  }
  GoTo(model, Screen::kDisks);
  return With(ForgetKeys{});
}

Effects ActOnSecret(Model& model, Action action) {
  if (action == Action::kContinue) return ContinueFromSecret(model);
  if (action == Action::kBack) return BackFromSecret(model);
  return {};
}

}  // namespace

void AskForOpener(Model& model) {
  model.step = SecretStep::kSource;
  const bool is_typed = Sources(model).front().kind == Source::Kind::kTyped;
  if (is_typed && !IsConstellation(EncryptedDisk(model))) BeginSecret(model);
}

void BeginSecret(Model& model) {
  if (model.step != SecretStep::kSource) return;
  model.step = SecretStep::kTyping;
  model.notice.clear();
  WipeSecret(model);
}

const ScreenFunctions kSecretScreen = {ShowSecret, ChooseSource, nullptr, FillPath, ActOnSecret};

std::vector<disk::FoundDisk> OtherDisks(const Model& model) {
  std::vector<disk::FoundDisk> disks;
  // On a machine that lives, files are named by their paths.
  if (!model.setup.appliance) return disks;
  for (const auto& disk : model.disks) {
    if (session::CanHoldFiles(disk)) disks.push_back(disk);
  }
  return disks;
}

}  // namespace rescue::tui
