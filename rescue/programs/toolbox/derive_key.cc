#include <sys/stat.h>
#include <unistd.h>

#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/places.h"

namespace rescue::cli {
namespace {

// A key belongs into the program that needs it: not on a screen, nor in a file that somebody
// forgets.
Status CheckGoesToAPipe() {
  struct stat status{};
  if (::fstat(STDOUT_FILENO, &status) == 0 &&
      (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode))) {
    return {};
  }
  return Fail(ErrorKind::kRefused, "not-a-pipe",
              "refusing to print the disk key: standard output is not a pipe, so the key would be "
              "displayed or stored",
              "pipe the output into the program that needs the key, or add --force");
}

Status PrintKey(const secret::Secret& secret, const std::string& luks_uuid) {
  ASSIGN_OR_RETURN(const auto key, secret::KeyFor(secret, luks_uuid));
  // Digits go from secret memory straight to the descriptor.
  constexpr std::string_view kDigits = "0123456789abcdef";
  const ByteView bytes = key.bytes.Reveal();
  SecretBytes line(bytes.size() * 2 + 1);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const auto value = std::to_integer<unsigned>(bytes[i]);
    line.Reveal()[2 * i] = static_cast<std::byte>(kDigits[value >> 4]);
    line.Reveal()[2 * i + 1] = static_cast<std::byte>(kDigits[value & 15]);
  }
  line.Reveal()[line.size() - 1] = std::byte{'\n'};
  const bool is_out = WriteTo(STDOUT_FILENO, line.Reveal());
  return is_out ? Status() : FailErrno("write", "standard output", errno);
}

struct KeyCommand {
  std::string luks_uuid;
  bool force = false;
  PlaceWords words;  // of the secret

  void Declare(CLI::App& command) {
    Group(command, "Key");
    command.add_option("--luks-uuid", luks_uuid, "the disk's LUKS UUID")
        ->required()
        ->type_name("UUID");
    command.add_flag("--force", force, "print the key even if standard output is not a pipe");
    words.Add(command, session::Option::kSecret);
    command.get_option("--secret")->required();
  }
  int Run(const Typed&) const {
    GuardSecrets();
    const auto print = [&]() -> Status {
      if (!force) RETURN_IF_ERROR(CheckGoesToAPipe());
      ASSIGN_OR_RETURN(const std::string uuid, ParseUuid(luks_uuid));
      ASSIGN_OR_RETURN(const auto read, SecretFrom(OnlySecret(words), SourcesFrom(words))());
      return PrintKey(read, uuid);
    };
    return Finish(print());
  }
};

}  // namespace

const Command kDeriveKeyCommand = {
    .name = "derive-key",
    .help = "derive a disk key from the master secret, and print it in hexadecimal",
    .examples = R"help(
  etcd-rescue derive-key --secret master-secret.json \
    --luks-uuid "$(cryptsetup luksUUID /dev/vdb)" | tr a-f A-F | \
    basenc --base16 -d | cryptsetup open --key-file - /dev/vdb state
cryptsetup needs the key as bytes, so tr and basenc decode it.)help",
    .declare = Own<KeyCommand>};

}  // namespace rescue::cli
