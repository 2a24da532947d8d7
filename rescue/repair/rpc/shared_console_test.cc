#include "rescue/repair/rpc/shared_console.h"

#include <catch2/catch_test_macros.hpp>
#include <random>

namespace rescue::rpc {
namespace {

constexpr ConsoleToken kTestToken = 0x9A5C31;

std::string GreetingFor(ConsoleToken token) {
  std::string greeting = ConsoleOffer(token).substr(1) + "\n";
  std::ranges::replace(greeting, '\x06', '\x1e');
  return greeting;
}

// What the wizard gets from a console.
struct SortedConsole {
  ConsoleInput input;
  std::int64_t now = 1;
  std::string keys;
  std::vector<ConsoleToken> greetings;
  std::vector<std::string> records;

  void Read(std::string text, std::int64_t after = 1000) {
    now += after;
    const auto sorted = input.Sort(std::as_writable_bytes(std::span(text)), now);
    if (!sorted.is_noise) keys += text.substr(0, sorted.keys);
    if (sorted.greeting) greetings.push_back(*sorted.greeting);
    for (const Record& record : sorted.records) records.emplace_back(AsText(record.text.Reveal()));
  }
};

TEST_CASE("AGreetingIsFoundHoweverItIsSplit") {
  for (const char* const end : {"\n", "\r", "\r\n"}) {
    const std::string greeting = GreetingFor(kTestToken).substr(0, 24) + end;
    for (std::size_t cut = 1; cut < 25; ++cut) {
      SortedConsole console;
      console.Read(greeting.substr(0, cut));
      console.Read(greeting.substr(cut));
      CHECK(console.greetings == std::vector{kTestToken});
      CHECK(console.keys.empty());
    }
  }
}

TEST_CASE("ADamagedGreetingIsNoKeyAndTheNextOneWorks") {
  const std::string greeting = GreetingFor(kTestToken);
  for (std::size_t at = 0; at < greeting.size(); ++at) {
    for (const std::string& damaged : {greeting.substr(0, at), std::string(greeting).erase(at, 1),
                                       std::string(greeting).replace(at, 1, "x"),
                                       std::string(greeting).replace(at, 1, "\xff")}) {
      SortedConsole console;
      console.Read(damaged);
      CHECK(console.greetings.empty());
      console.Read(greeting);
      CHECK(console.greetings == std::vector{kTestToken});
      CHECK(console.keys.empty());
    }
  }
}

TEST_CASE("APasteIsNoGreetingEvenIfItHasTheToken") {
  const std::string greeting = GreetingFor(kTestToken);
  for (const std::string& paste : {"\x1b[200~" + greeting + "\x1b[201~", "text\n" + greeting,
                                   greeting + "text", ConsoleOffer(kTestToken) + "\n"}) {
    SortedConsole console;
    console.Read(paste);
    CHECK(console.greetings.empty());
  }
}

TEST_CASE("LineNoiseIsNeitherAKeyNorAGreeting") {
  std::mt19937 random(7);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same noise in each run
  SortedConsole console;
  for (int burst = 0; burst < 1000; ++burst) {
    std::string noise(32, 0);
    for (char& byte : noise) byte = static_cast<char>(random());
    console.Read(noise, 6000);
  }
  CHECK(console.keys.empty());
  CHECK(console.greetings.empty());
}

TEST_CASE("KeysAndCursorReportsReachTheKeyboard") {
  for (const char* const key : {"y", "\r", "\x1b[B", "\x03", "\xc3\xa9", "\x1b[24;80R", "{\"a\""}) {
    SortedConsole console;
    console.Read(std::string(1, '\0'));
    console.Read(key);
    CHECK(console.keys == key);
  }
}

TEST_CASE("RecordsNeverReachTheKeyboard") {
  SortedConsole console;
  console.Read("\x1e{\"cut\":");
  console.Read("\x1e{\"a\":\x1f\r\n1");
  console.Read("2}\r\n\x1e{}\r");
  CHECK(console.records == std::vector<std::string>{"{\"a\":12}", "{}"});
  CHECK(console.keys.empty());
}

TEST_CASE("AnAbandonedRecordDoesNotSwallowAPersonsKeys") {
  SortedConsole console;
  console.Read("\x1e{\"cut\":");
  console.Read("\r", 6000);
  CHECK(console.records.empty());
  CHECK(console.keys == "\r");
}

}  // namespace
}  // namespace rescue::rpc
