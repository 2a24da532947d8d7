#include "rescue/unlock/secret/age.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/unlock/secret/age_testing.h"

namespace rescue::secret {
namespace {

using testing::EncryptedFor;
using testing::FixedIdentity;
using testing::RunAge;
using testing::WithLineBreaks;

constexpr std::string_view kPlain = "correct horse battery staple\n";

// The plain text, or "!" and the error's code.
std::string Decrypted(std::string_view input) {
  const auto plain = FixedIdentity().Decrypt(AsBytes(input));
  return plain ? std::string(AsText(plain->Reveal())) : "!" + plain.error().code;
}

std::string WrappedAt(std::string_view text, std::size_t columns) {
  std::string wrapped;
  for (std::size_t at = 0; at < text.size(); at += columns) {
    wrapped += fmt::format("{}\n", text.substr(at, columns));
  }
  return wrapped;
}

TEST_CASE("TheRecipientIsThatOfTheSpecificationsExample") {
  CHECK(FixedIdentity().CommandFor("secret.json") ==
        "age -a -r age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj secret.json");
}

TEST_CASE("WhatAgeEncryptsIsDecryptedWithAndWithoutArmor") {
  for (const std::size_t size : {0U, 1U, 2U, 3U, 40U, 4096U, 47000U}) {
    CAPTURE(size);
    std::string plain(size, 0);
    for (std::size_t i = 0; i < size; ++i) plain[i] = static_cast<char>(i * 7 + i / 256);
    const std::string binary = RunAge("age -r " + FixedIdentity().recipient(), plain);
    for (const std::string& input : {binary, EncryptedFor(FixedIdentity(), plain)}) {
      CHECK(IsEncrypted(AsBytes(input)));
      CHECK((Decrypted(input) == plain));
    }
  }
}

TEST_CASE("OtherRecipientsOfTheSameFileAreSkipped") {
  rescue::testing::SkipUnlessInstalled("age", "age");
  const std::string ssh =
      "'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFhmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZm'";
  CHECK(Decrypted(RunAge(fmt::format("age -a -r {} -r {} -r {}", FixedIdentity(1).recipient(), ssh,
                                     FixedIdentity().recipient()),
                         kPlain)) == kPlain);
  CHECK(Decrypted(RunAge("age -a -r " + ssh, kPlain)) == "!age-other-key");
}

TEST_CASE("TextThatAConsoleHasChangedIsRead") {
  const std::string armor = EncryptedFor(FixedIdentity(), kPlain);
  std::string utf16 = "\xff\xfe";
  for (const char letter : WithLineBreaks(armor, "\r\n")) utf16 += {letter, '\0'};
  for (const std::string& text :
       {WithLineBreaks(armor, "\r\n"), WithLineBreaks(armor, "\r"), WithLineBreaks(armor, "\n\n"),
        "\t" + WithLineBreaks(armor, "  \n\t\xc2\xa0"), WithLineBreaks(armor, " "),
        WithLineBreaks(armor, ""), WrappedAt(armor, 40), WrappedAt(armor, 7), utf16,
        "$ age -a -r age1 secret.json\n" + armor + "{main} $ ", armor.substr(0, 150) + armor}) {
    INFO(text);
    CHECK(Decrypted(text) == kPlain);
    CHECK_FALSE(AwaitsMoreArmor(text));
  }
}

TEST_CASE("TextThatIsCutOffAtEitherEndSaysSo") {
  const std::string armor = EncryptedFor(FixedIdentity(), kPlain);
  const std::size_t end_line = armor.rfind("-----END");
  for (std::size_t size = std::size("-----BEGIN AGE"); size <= end_line + 10; ++size) {
    const std::string start = armor.substr(0, size);
    INFO(start);
    CHECK(Decrypted(start) == "!age-cut-off");
    CHECK(AwaitsMoreArmor(start));
    const std::string rest = armor.substr(std::min(size, end_line));
    CHECK(IsEncrypted(AsBytes(rest)));
    CHECK(Decrypted(rest) == "!age-cut-off");
  }
}

TEST_CASE("AnEmptyLineEndsTextThatIsCutOffUnlessEveryLineHasOne") {
  const std::string armor = EncryptedFor(FixedIdentity(), kPlain);
  const std::string two_lines = armor.substr(0, armor.find('\n', 40) + 1);
  CHECK_FALSE(AwaitsMoreArmor(two_lines + "\n"));
  CHECK(AwaitsMoreArmor(WithLineBreaks(two_lines, "\n\n")));
  CHECK_FALSE(AwaitsMoreArmor(WithLineBreaks(two_lines, "\n\n") + "\n"));
}

TEST_CASE("AMissingLineIsNeverTakenForTheSecret") {
  const std::string armor = EncryptedFor(FixedIdentity(), std::string(200, 'x'));
  for (auto at = armor.find('\n') + 1; armor[at] != '-'; at = armor.find('\n', at) + 1) {
    std::string text = armor;
    text.erase(at, armor.find('\n', at) - at);
    INFO(text);
    CHECK(Decrypted(text).starts_with("!age-"));
  }
}

TEST_CASE("NoChangedByteAndNoTruncationIsAccepted") {
  const std::string file = RunAge("age -r " + FixedIdentity().recipient(), kPlain);
  for (std::size_t at = 0; at < file.size(); ++at) {
    CAPTURE(at);
    std::string changed = file;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    CHECK(Decrypted(changed).starts_with("!age-"));
    CHECK(Decrypted(file.substr(0, at)).starts_with("!age-"));
  }
  CHECK(Decrypted(file + "x") == "!age-corrupt");
}

TEST_CASE("AShareOfLowOrderIsRejected") {
  std::string file = RunAge("age -r " + FixedIdentity().recipient(), kPlain);
  file.replace(file.find("X25519 ") + 7, 43, 43, 'A');
  CHECK(Decrypted(file) == "!age-corrupt");
}

TEST_CASE("TextForAnEarlierBootSaysSo") {
  const std::string armor = EncryptedFor(FixedIdentity(), kPlain);
  const auto plain = DecryptIfEncrypted(SecretBytes::CopyOf(AsBytes(armor)));
  REQUIRE_FALSE(plain);
  CHECK(plain.error().code == "age-other-key");
  CHECK(plain.error().message.contains("earlier boot"));
}

TEST_CASE("InputAbove64KiBIsRefused") {
  std::string armor = EncryptedFor(FixedIdentity(), kPlain);
  armor.resize(kMaxAgeInput, ' ');
  CHECK(Decrypted(armor) == kPlain);
  CHECK(Decrypted(armor + " ") == "!age-too-long");
}

TEST_CASE("PlainSecretsAreNotTakenForEncryptedOnes") {
  for (const std::string_view text :
       {"", "{\"key\": \"YWdl\"}", "LEGEND AGE", "-----BEGIN PRIVATE KEY-----", "age-encryption"}) {
    const auto same = DecryptIfEncrypted(SecretBytes::CopyOf(AsBytes(text)));
    REQUIRE(same);
    CHECK(AsText(same->Reveal()) == text);
  }
}

}  // namespace
}  // namespace rescue::secret
