#include "tui/keyboard.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::tui {
namespace {

std::vector<Key> Decode(std::string_view bytes, bool wait = true) {
  KeyDecoder decoder;
  std::vector<Key> keys;
  for (const std::byte byte : AsBytes(bytes)) {
    if (const auto key = decoder.Push(byte)) keys.push_back(*key);
  }
  if (wait && decoder.waiting()) {
    if (const auto key = decoder.Timeout()) keys.push_back(*key);
  }
  return keys;
}

Key Function(int number) { return {Key::Kind::kFunction, 0, number, 0}; }

TEST_CASE("FunctionKeysOfEveryTerminalAreKnown") {
  // linux, xterm and vt220's PF keys, vt220 and rxvt.
  for (const auto* bytes : {"\x1b[[A", "\x1bOP", "\x1b[11~"}) {
    CHECK(Decode(bytes) == std::vector{Function(1)});
  }
  CHECK(Decode("\x1b[21~") == std::vector{Function(10)});
  CHECK(Decode("\x1bOS") == std::vector{Function(4)});
}

TEST_CASE("ArrowsAreKnownInBothKeypadModes") {
  CHECK(Decode("\x1b[A\x1bOB\x1b[1;5C\x1b[D") ==
        std::vector{Key{Key::Kind::kUp}, Key{Key::Kind::kDown}, Key{Key::Kind::kRight},
                    Key{Key::Kind::kLeft}});
}

TEST_CASE("EscapeAloneIsAKeyOnceTimeHasPassed") {
  KeyDecoder decoder;
  CHECK_FALSE(decoder.Push(std::byte{0x1b}));
  CHECK(decoder.waiting());
  CHECK(decoder.Timeout() == Key{Key::Kind::kEscape});
  CHECK_FALSE(decoder.waiting());
  CHECK(Decode("\x1b\x1b").size() == 2);
}

TEST_CASE("AnUnknownSequenceNeverBecomesText") {
  CHECK(Decode("\x1b[?1;2c\x1b[99~\x1b[38;5;1m").empty());
  // A sequence that breaks off is forgotten with the time.
  CHECK(Decode("\x1b[1;").empty());
}

TEST_CASE("ReturnAndLineFeedAreOneEnter") {
  CHECK(Decode("\r\n").size() == 1);
  CHECK(Decode("\r\r").size() == 2);
  CHECK(Decode("\n\n").size() == 2);
}

TEST_CASE("CharactersComeWhole") {
  CHECK(Decode("a\xc3\xa4") ==
        std::vector{Key{Key::Kind::kCharacter, U'a'}, Key{Key::Kind::kCharacter, U'\u00e4'}});
  CHECK(Decode("\xff\x80z") == std::vector{Key{Key::Kind::kCharacter, U'z'}});
  CHECK(Decode("\xc3q") == std::vector{Key{Key::Kind::kCharacter, U'q'}});
  CHECK(Decode("\xf0\x9f\x94\x91") == std::vector{Key{Key::Kind::kCharacter, U'\U0001f511'}});
  // An overlong Enter, a surrogate, and a value beyond Unicode.
  CHECK(Decode("\xe0\x80\x8d\xed\xa0\x80\xf4\x90\x80\x80").empty());
}

TEST_CASE("PasteAndCursorReportsAreTold") {
  CHECK(Decode("\x1b[200~x\x1b[201~") == std::vector{Key{Key::Kind::kPasteBegin},
                                                     Key{Key::Kind::kCharacter, U'x'},
                                                     Key{Key::Kind::kPasteEnd}});
  CHECK(Decode("\x1b[43;132R") == std::vector{Key{Key::Kind::kCursorAt, 0, 43, 132}});
}

TEST_CASE("NoBytesBreakTheDecoder") {
  KeyDecoder decoder;
  unsigned state = 1;
  for (int i = 0; i < 200000; ++i) {
    state = state * 1103515245U + 12345U;
    (void)decoder.Push(static_cast<std::byte>(state >> 16U));
    if (state % 97 == 0 && decoder.waiting()) (void)decoder.Timeout();
  }
  (void)decoder.Timeout();
  CHECK(decoder.Push(std::byte{'a'}).has_value());
}

// What comes out of it: pasted text in brackets, keys as one character each.
struct Reading {
  KeyReader reader;
  std::int64_t now = 1000;
  std::string keys;

  void Read(std::string_view bytes) {
    reader.Push(AsBytes(bytes), now);
    Take();
  }
  void Wait(int milliseconds) {
    now += milliseconds;
    Take();
  }
  void Take() {
    while (const auto key = reader.Next(now)) {
      const std::map<Key::Kind, char> names = {
          {Key::Kind::kEnter, '!'},   {Key::Kind::kTab, '>'},      {Key::Kind::kPasteBegin, '['},
          {Key::Kind::kDown, 'v'},    {Key::Kind::kPasteEnd, ']'}, {Key::Kind::kEscape, 'E'},
          {Key::Kind::kControlU, 'U'}};
      const auto name = names.find(key->kind);
      keys += name != names.end() ? name->second : static_cast<char>(key->character);
    }
  }
};

TEST_CASE("WhatComesAtOnceWasPastedAndAPersonsKeysWereNot") {
  Reading reading;
  reading.Read("{\r \t\"key\"}\r");
  CHECK(reading.keys == "[{! >\"key\"}!");
  reading.Wait(200);
  reading.Read("\r");
  CHECK(reading.keys == "[{! >\"key\"}!!");
  reading.Wait(300);
  CHECK(reading.keys == "[{! >\"key\"}!!]");
  reading.keys.clear();
  for (const char key : std::string_view("quit now")) {
    reading.Read({&key, 1});
    reading.Wait(60);
  }
  CHECK(reading.keys == "quit now");
}

// A machine's host has no other way to paste at its screen.
TEST_CASE("WhatAHostTypesKeyByKeyWasPasted") {
  Reading reading;
  for (const char key : std::string_view("quit now")) {
    reading.Read({&key, 1});
    reading.Wait(20);
  }
  CHECK(reading.keys.starts_with("[quit"));
}

TEST_CASE("ASerialLineHandsAPasteOverInPieces") {
  Reading reading;
  reading.reader.SetSpeed(9600);
  for (const char byte : std::string_view("qyqyqyqy")) {
    reading.Read({&byte, 1});
    reading.Wait(15);
  }
  CHECK(reading.keys == "[qyqyqyqy");
  reading.Wait(300);
  CHECK(reading.keys == "[qyqyqyqy]");
}

// The first and the last lines of a secret's file are as short as answers.
TEST_CASE("APieceOfJsonIsNoAnswer") {
  for (const auto* piece : {"{\r", "{\r  \"ke", "\"\r}\r", "}\r", "\r}"}) {
    Reading reading;
    reading.Read(piece);
    CHECK(reading.keys.starts_with("["));
  }
}

TEST_CASE("AnswersOfAScriptAndKeysThatRepeatThemselvesAreKeys") {
  for (const auto* typed : {"6edc\r", "\r\r\r\r\r\r", "jjjjjjjjjj", "\n1\n1\nyes\n"}) {
    Reading reading;
    reading.Read(typed);
    CHECK(reading.keys.empty());  // more may follow
    reading.Wait(50);
    CHECK(reading.keys.find('[') == std::string::npos);
    CHECK(reading.keys.size() == std::string_view(typed).size());
  }
}

TEST_CASE("KeysThatNoPasteHasAreNotHeldAndEndOne") {
  Reading reading;
  reading.Read("\x1b[B");
  CHECK(reading.keys == "v");
  reading.Read("https://\x15");
  CHECK(reading.keys == "v[https://]U");
  reading.Read("\x1b");
  reading.Wait(kEscapeMilliseconds);
  CHECK(reading.keys == "v[https://]UE");
}

TEST_CASE("APasteThatTheTerminalAnnouncesEndsWhereItSays") {
  Reading reading;
  reading.Read("\x1b[200~secr");
  reading.Wait(500);
  reading.Read("et\r\x1b[201~\r");
  reading.Wait(100);
  CHECK(reading.keys == "[secret!]!");
  // Its end may be lost with the line.
  reading.keys.clear();
  reading.Read("\x1b[200~x");
  reading.Wait(5000);
  CHECK(reading.keys == "[x]");
}

}  // namespace
}  // namespace rescue::tui
