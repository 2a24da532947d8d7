#include "rescue/unlock/secret/node_keys.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/unlock/secret/parse.h"
#include "tests/support/fixtures.h"

namespace rescue::secret {
namespace {

constexpr std::string_view kDisk = "78587c41-ed99-4337-8022-dc28be882f72";
constexpr std::string_view kMachine = "4c4c4544-0038-5a10-8057-c4c04f4e3533";

SecretBytes Of(std::string_view text) { return SecretBytes::CopyOf(AsBytes(text)); }

std::vector<std::string> Texts(const std::vector<DiskKey>& keys) {
  std::vector<std::string> texts;
  texts.reserve(keys.size());
  for (const DiskKey& key : keys) texts.emplace_back(AsText(key.bytes.Reveal()));
  return texts;
}

std::vector<std::string> KeysOfText(std::string_view text, std::string_view partition = "") {
  const auto secret = ParseAnySecret(Of(text));
  REQUIRE(secret);
  return Texts(KeysFor(*secret, kDisk, partition).value());
}

TEST_CASE("AMachinesUuidOpensAVolumeOfTalosHoweverItIsWritten") {
  for (const char* shown :
       {"4c4c4544-0038-5a10-8057-c4c04f4e3533", "{4C4C4544-0038-5A10-8057-C4C04F4E3533}",
        "4c4c454400385a108057c4c04f4e3533", "UUID: 4C4C4544-0038-5A10-8057-C4C04F4E3533\r\n",
        "4c 4c 45 44 00 38 5a 10-80 57 c4 c0 4f 4e 35 33"}) {
    CAPTURE(shown);
    const auto keys = KeysOfText(shown, "EPHEMERAL");
    CHECK(keys[0] == std::string(kMachine) + "EPHEMERAL");
    CHECK(keys[1] == "44454c4c-3800-105a-8057-c4c04f4e3533EPHEMERAL");
  }
  // Elsewhere it is a passphrase first of all.
  const auto keys = KeysOfText(kMachine);
  CHECK(keys[0] == kMachine);
  CHECK(compat::Contains(keys, std::string(kMachine) + "ETCD"));
}

TEST_CASE("WhatWasGivenIsAlsoTriedWholeAsAKeyFile") {
  const std::string hex(64, 'a');
  for (const std::string& file : {std::string("\x01\x02\n\x03\r\xff"), std::string("\n\x01\x02"),
                                  std::string("\xff\xfe\x41\x42\x43\x44"), hex + "\n"}) {
    CHECK(std::ranges::count(KeysOfText(file), file) == 1);
  }
  CHECK(KeysOfText("horse\n") == std::vector<std::string>{"horse", "horse\n"});
  CHECK(compat::Contains(KeysOfText("one\ntwo\n"), "two"));
}

TEST_CASE("APassphraseIsTriedAsItWasTypedWhateverItLooksLike") {
  // 32 bytes in base64: Talos' recovery keys, and what `openssl rand` gives.
  constexpr std::string_view kText = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
  CHECK(KeysOfText(kText)[0] == kText);
  CHECK(KeysOfText("{not json}")[0] == "{not json}");
}

TEST_CASE("AKeyFileMayHaveLostItsLineBreakOrWonOne") {
  const auto keys = [](std::string_view file) {
    return Texts(KeysFor(Passphrase{Of(file)}, kDisk, "").value());
  };
  CHECK(keys("words") == std::vector<std::string>{"words", "words\n"});
  CHECK(keys("words\n") == std::vector<std::string>{"words\n", "words"});
  CHECK(keys(" words \r\n") == std::vector<std::string>{" words \r\n", "words"});
}

TEST_CASE("AFileMayHaveAPassphraseForEachDisk") {
  const auto keys = Texts(KeysFor(Passphrase{Of("one\r\n\nthe other\n")}, kDisk, "").value());
  CHECK(compat::Contains(keys, "one"));
  CHECK(keys.back() == "the other");
  // Random bytes have line breaks, too.
  CHECK(KeysFor(Passphrase{Of("a\x01\nb\nc")}, kDisk, "")->size() == 2);
}

TEST_CASE("TalosKeepsPassphrasesAndSaltOnItsStatePartition") {
  std::string salt = "diskSalt:\n";
  for (int i = 0; i < 32; ++i) salt += fmt::format("    - {}\n", i * 8);
  constexpr std::string_view kConfig = R"(machine:
    # passphrase: exampleKey
    systemDiskEncryption:
        ephemeral:
            keys:
                - static: {passphrase: in braces, x: 1}
                - static:
                      passphrase: plain words # of two
                - static:
                      passphrase: 'it''s'
                  lockToState: true
                - static: {"passphrase": "a \"b\""}
)";
  TalosState state = ReadTalosState(Of(kConfig), Of(salt));
  CHECK(Texts(state.passphrases) ==
        std::vector<std::string>{"in braces", "plain words", "it's", "a \"b\""});
  CHECK(state.asks_salt);
  CHECK_FALSE(state.asks_machine);
  REQUIRE(state.salt.size() == 32);
  CHECK(state.salt.Reveal()[31] == std::byte{248});
  const auto keys = Texts(WithSalt(std::move(state.passphrases), state));
  REQUIRE(keys.size() == 8);
  CHECK(keys[1] == "plain words" + std::string(AsText(state.salt.Reveal())));
  CHECK(keys[5] == "plain words");
  CHECK(ReadTalosState({}, Of("diskSalt: [1, 2]")).salt.empty());
}

TEST_CASE("WhatLiesOnAStatePartitionIsReadWithinBounds") {
  constexpr std::string_view kText = "passphrase: \"a\\\"\npassphrase: '\ndiskSalt: [1,2";
  const auto read = [](ByteView text) {
    const SecretBytes copy = SecretBytes::CopyOf(text);
    (void)ReadTalosState(copy, copy);
  };
  rescue::testing::ForEveryTruncation(AsBytes(kText), read);
  rescue::testing::ForRandomMutations(AsBytes(kText), 5, 2000, read);
}

}  // namespace
}  // namespace rescue::secret
