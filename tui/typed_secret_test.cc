// Secrets, passphrases and PINs that are typed or pasted: taken whole, never shown, never a key.
#include "tui/line_mode.h"
#include "tui/steps_testing.h"

namespace rescue::tui {
namespace {

using testing::kSecret;
using testing::Says;
using testing::Story;
using testing::TextOf;
using testing::ToConfirm;
using testing::ToDisks;
using testing::ToSecret;
using testing::ToSettings;
using testing::ToSituation;

TEST_CASE("ThreeWrongSecretsLeadBackToTheDisks") {
  Story story;
  ToSecret(story);
  for (int i = 0; i < 3; ++i) {
    CHECK(story.model.screen == Screen::kSecret);
    story.Unlock(kSecret);
    story.FailNext({ErrorKind::kCannotUnlock, "wrong-secret", "unlock /dev/vdb: no", "try again"});
    story.Work();
  }
  CHECK(story.model.screen == Screen::kDisks);
  CHECK(Says(story.model, "Three attempts"));
  // And the way is open for another three.
  story.Press("enter");
  CHECK(story.model.screen == Screen::kSecret);
  CHECK(story.model.tries == 0);
}

TEST_CASE("AWrongPassphraseIsNoMatterForTheCommandLine") {
  Story story;
  ToSecret(story);
  story.Unlock(kSecret);
  Error wrong(ErrorKind::kCannotUnlock, "wrong-secret", "unlock /dev/vdb: no",
              "provide the disk's passphrase: --passphrase-file FILE");
  wrong.steps = {{.sentence = "provide the disk's passphrase"}};
  story.FailNext(wrong);
  story.Work();
  CHECK(Says(story.model, "Provide the disk's passphrase"));
  CHECK_FALSE(Says(story.model, "--passphrase-file"));
  CHECK(Says(story.model, "US keyboard"));
}

TEST_CASE("NothingOfASecretIsInAnyViewUnlessTheOperatorAsks") {
  Story story;
  ToSecret(story);
  story.Type("{\"");
  const std::string begun = TextOf(Show(story.model));
  story.Type("key\":\"VerySecretIndeed\"");
  // Not even how long it is.
  CHECK(TextOf(Show(story.model)) == begun);
  CHECK(Show(story.model).fields.front().value.empty());
  story.Press("f4");
  CHECK(Says(story.model, "VerySecretIndeed"));
  story.Press("esc");
  CHECK(story.model.secret.empty());
  story.Press("enter");
  story.Type("again");
  CHECK(Show(story.model).fields.front().value.empty());
}

TEST_CASE("TheScreenSaysWhatHasArrived") {
  Story story;
  ToSecret(story);
  const std::string_view secret = kSecret;
  story.Type(secret.substr(0, secret.size() - 1));
  CHECK(Says(story.model, "not the closing brace"));
  story.Type("}");
  CHECK(Says(story.model, "Master secret received"));
  CHECK_FALSE(Says(story.model, "closing brace"));
}

TEST_CASE("AKeyWithoutItsSaltIsPointedOut") {
  Story story;
  ToSecret(story);
  story.Unlock("MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=");
  story.FailNext({ErrorKind::kCannotUnlock, "wrong-secret", "unlock /dev/vdb: no", ""});
  story.Work();
  CHECK(Says(story.model, "both its key and its salt"));
}

TEST_CASE("APasteFiresNoKeys") {
  for (const bool told : {true, false}) {
    Story story;
    ToDisks(story);
    story.Paste("qy\nlhq\n", told);
    // What comes right behind it belongs to it, where nobody told its end.
    if (!told) CHECK(BelongsToRefused(story.model, Key{Key::Kind::kCharacter, U'q'}));
    story.model.now += 1000;
    (void)Tick(story.model);
    CHECK(story.model.screen == Screen::kDisks);
    CHECK(story.model.overlay == Overlay::kNone);
    CHECK(story.others.empty());
    CHECK(Says(story.model, "not a valid answer"));
    CHECK_FALSE(BelongsToRefused(story.model, Key{Key::Kind::kEnter}));
  }
}

// The program may not have been running when the rest of a paste came.
TEST_CASE("WhatWasReadBeginsThePauseAgain") {
  Story story;
  story.Paste("qy\nlhq\n", false);
  story.model.now += 1000;
  BeginPauseAgain(story.model);
  (void)Tick(story.model);
  CHECK(BelongsToRefused(story.model, Key{Key::Kind::kEnter}));
  story.model.now += 1000;
  (void)Tick(story.model);
  BeginPauseAgain(story.model);
  CHECK_FALSE(BelongsToRefused(story.model, Key{Key::Kind::kEnter}));
}

TEST_CASE("ASecretIsTakenAsSoonAsItIsPasted") {
  Story story;
  story.model.setup.tpm = true;
  ToSecret(story);
  story.Paste("{\"key\":\n\"a2V5\"}\n", false);
  CHECK(Says(story.model, "Input received"));
  story.model.now += 1000;
  const Effects effects = Tick(story.model);
  REQUIRE(effects.size() == 1);
  const auto& task = std::get<ExamineTask>(std::get<StartTask>(effects.front()).task);
  CHECK(AsText(task.secret->typed.Reveal()) == "{\"key\":\n\"a2V5\"}\n");
}

TEST_CASE("ATextFieldTakesAnAddressThatIsPastedButNoSecret") {
  Story story;
  ToSettings(story);
  story.Press("ctrl-u");
  story.Paste("https://10.9.8.7:2380", true);
  CHECK(story.model.form.typed["peer-url"] == "https://10.9.8.7:2380");
  story.Paste("kV5aBc9QmX2nLp7RtY4wZx8NvB3mK6jH1gFd5sA0+/M=", true);
  CHECK(story.model.form.typed["peer-url"] == "https://10.9.8.7:2380");
  CHECK(story.model.secret.empty());
}

TEST_CASE("ANameThatIsPastedIsTakenButNotShownBecauseAPassphraseLooksLikeIt") {
  Story story;
  ToSettings(story);
  story.Press("ctrl-u");
  story.Paste("hunter-two", true);
  View view = Show(story.model);
  const auto field = static_cast<std::size_t>(view.focus);
  REQUIRE(view.fields[field].hidden);
  const Cells cells = Draw(view, {24, 80}, "").cells;
  std::string drawn;
  for (int cell = 0; cell < 24 * 80; ++cell) {
    drawn += static_cast<char>(cells.at(cell / 80, cell % 80).glyph);
  }
  CHECK(drawn.contains("10 characters"));
  CHECK_FALSE(drawn.contains("hunter"));
  story.Type("n");
  view = Show(story.model);
  CHECK_FALSE(view.fields[field].hidden);
  CHECK(view.fields[field].value == "n");
}

TEST_CASE("APastedMemberNameIsShown") {
  Story story;
  ToSituation(story);
  story.Choose("Other repairs");
  story.Choose("Use new IDs");
  const std::map<std::string, bool> is_shown = {{"constell-f2332c74-control-plane000002", true},
                                                {"prod-etcd-7", true},
                                                {"hunter2-and-tiger", false},
                                                {"4c4c4544-0038-5a10-8057-c4c04f4e3533", false}};
  for (const auto& [text, shown] : is_shown) {
    story.Press("ctrl-u");
    story.Paste(text, true);
    const View view = Show(story.model);
    REQUIRE(view.focused_field()->label == "Member name");
    CHECK(view.focused_field()->hidden == !shown);
  }
}

TEST_CASE("AWrongConfirmationIsShownAsTyped") {
  Story story;
  ToConfirm(story);
  const std::string name = "rescue";
  story.Type(name.substr(0, 2) + "typo");
  CHECK(Show(story.model).fields.front().value == name.substr(0, 2) + "typo");
  CHECK_FALSE(Show(story.model).fields.front().hidden);
  story.Press("enter");
  CHECK(Says(story.model, "You did not type " + name));
  story.Type(name);
  story.Press("enter");
  CHECK(story.model.work.writes());
}

TEST_CASE("APastedConfirmationIsShownOnlyIfItIsRight") {
  Story story;
  ToConfirm(story);
  story.Paste("hunter-two", true);
  CHECK(Show(story.model).fields.front().hidden);
  story.Press("enter");
  CHECK(story.model.screen == Screen::kConfirm);
  CHECK_FALSE(Show(story.model).fields.front().hidden);
  story.Paste("rescue", true);
  CHECK_FALSE(Show(story.model).fields.front().hidden);
  story.Press("enter");
  CHECK(story.model.work.writes());
}

TEST_CASE("APinOfSeveralLinesSpendsNoTry") {
  Story story;
  story.model.setup.tpm = true;
  ToSecret(story);
  story.model.step = SecretStep::kPin;
  story.Paste("{\n\"key\"\n}\n", false);
  CHECK(story.started == 1);
  CHECK(Says(story.model, "A PIN must be a single line"));
}

TEST_CASE("EnterWithoutASecretSaysSo") {
  Story story;
  ToSecret(story);
  story.Press("enter");
  CHECK_FALSE(story.model.work.running);
  CHECK(Says(story.model, "Nothing has been typed yet"));
  story.Type("k");
  CHECK_FALSE(Says(story.model, "Nothing has been typed yet"));
}

TEST_CASE("APastedSecretMayHaveLineBreaks") {
  for (const bool bracketed : {true, false}) {
    Story story;
    ToSecret(story);
    if (bracketed) (void)Press(story.model, Key{Key::Kind::kPasteBegin});
    for (const auto* part : {"{", "\"key\": \"a2V5\",", "\"salt\": \"c2FsdA==\"", "}"}) {
      story.Type(part);
      story.Press("enter");
      story.model.now += 5;
      (void)Tick(story.model);
    }
    if (bracketed) {
      (void)Press(story.model, Key{Key::Kind::kPasteEnd});
      CHECK_FALSE(story.model.work.running);
      story.Press("enter");
    }
    const int started = story.started;
    story.model.now += 1000;
    const Effects effects = Tick(story.model);
    REQUIRE(effects.size() == 1);
    const auto& task = std::get<ExamineTask>(std::get<StartTask>(effects.front()).task);
    const std::string text(AsText(task.secret->typed.Reveal()));
    CHECK(text.starts_with("{\n\"key\": \"a2V5\",\n\"salt\""));
    CHECK(story.started == started);
    // It has gone to the engine, and is nowhere else.
    CHECK(story.model.secret.empty());
  }
}

TEST_CASE("Base64WithLineBreaksEndsWhenNothingFollows") {
  Story story;
  ToSecret(story);
  story.Type("QUJDREVGR0hJSktMTU5PUA");
  story.Press("enter");
  story.model.now += 50;
  CHECK(Tick(story.model).empty());
  story.Type("QUJDREVGR0hJSktMTU5PUA");
  story.Press("enter");
  story.model.now += 399;
  CHECK(Tick(story.model).empty());
  story.model.now += 1;
  CHECK(Tick(story.model).size() == 1);
}

TEST_CASE("ASecretCanLieOnAnotherDiskOfAnAppliance") {
  Story story({"newer", "backup"});
  ToSecret(story);
  story.Choose("Read a file");
  story.Press("ctrl-u");
  story.Type("keys/secret.json");
  story.Press("tab");
  const auto& effects = Press(story.model, Key{Key::Kind::kEnter});
  REQUIRE(effects.size() == 1);
  const auto& task = std::get<ExamineTask>(std::get<StartTask>(effects.front()).task);
  CHECK(task.secret->disk->path == "/dev/vdc");
  CHECK(task.secret->file == "keys/secret.json");
}

TEST_CASE("ATpmThatHoldsNothingIsNotOffered") {
  Story story;
  story.model.setup.tpm = true;
  ToSecret(story);
  CHECK(testing::FocusedChoice(story.model).contains("TPM"));
  story.model.sealed = Fail(ErrorKind::kCannotUnlock, "no-tpm-blob", "there is none");
  CHECK(Show(story.model).choices.empty());
}

// As far as the PIN's question; the TPM is the first source.
void ToPin(Story& story) {
  story.model.setup.tpm = true;
  ToSecret(story);
  story.Press("enter");
  story.AskForPin({3, 4});
  story.FailNext({ErrorKind::kCannotUnlock, "tpm-pin-needed", "unseal the secret: no", ""});
  story.Work();
}

const SecretFrom& GivenSecret(const Effects& effects) {
  REQUIRE(effects.size() == 1);
  return *std::get<ExamineTask>(std::get<StartTask>(effects.front()).task).secret;
}

TEST_CASE("APinIsAskedForWithTheTriesThatAreLeftAndIsNoTryOfItsOwn") {
  Story story;
  ToPin(story);
  CHECK(story.model.step == SecretStep::kPin);
  CHECK(story.model.tries == 0);
  CHECK(Says(story.model, "3 of 4 attempts are left before the TPM locks"));
  const std::string before = TextOf(Show(story.model));
  story.Type("48 15");
  CHECK(TextOf(Show(story.model)) == before);
  // One Enter ends it, and without one that was typed nothing happens.
  const Effects effects = Press(story.model, Key{Key::Kind::kEnter});
  const SecretFrom& from = GivenSecret(effects);
  CHECK(from.tpm);
  CHECK(AsText(from.pin.Reveal()) == "48 15");
  CHECK_FALSE(from.spend_last_try);
  CHECK(story.model.secret.empty());
}

TEST_CASE("AnEmptyPinSpendsNoTry") {
  Story story;
  ToPin(story);
  const int started = story.started;
  story.Press("enter");
  CHECK(story.started == started);
  story.Press("esc");
  CHECK(story.model.step == SecretStep::kSecret);
}

TEST_CASE("AWrongPinIsAskedForAgainAndTheLastTryOnlyAfterAWarning") {
  Story story;
  ToPin(story);
  story.Type("1111");
  story.Press("enter");
  story.FailNext({ErrorKind::kCannotUnlock, "tpm-wrong-pin",
                  "unseal the secret: the PIN is wrong; 1 of 4 tries are left", "wait"});
  story.Work();
  CHECK(story.model.step == SecretStep::kPin);
  CHECK(Says(story.model, "1 of 4 tries are left"));
  story.Type("2222");
  story.Press("enter");
  story.FailNext({ErrorKind::kCannotUnlock, "tpm-last-try",
                  "unseal the secret: one more wrong PIN locks the TPM", "--spend-last-try"});
  story.Work();
  CHECK(Says(story.model, "This is the last attempt"));
  CHECK_FALSE(Says(story.model, "--spend-last-try"));
  story.Type("4815");
  const Effects effects = Press(story.model, Key{Key::Kind::kEnter});
  CHECK(GivenSecret(effects).spend_last_try);
}

TEST_CASE("APinInLineModeEndsWithItsLine") {
  Story story;
  ToPin(story);
  LineMode lines;
  std::string shown;
  for (const char32_t c : std::u32string(U"48\u00e415")) {
    CHECK(lines.Press(story.model, Key{Key::Kind::kCharacter, c}, shown).empty());
  }
  const Effects effects = lines.Press(story.model, Key{Key::Kind::kEnter}, shown);
  CHECK(AsText(GivenSecret(effects).pin.Reveal()) ==
        "48\xc3\xa4"
        "15");
  CHECK(shown == "\n");
}

}  // namespace
}  // namespace rescue::tui
