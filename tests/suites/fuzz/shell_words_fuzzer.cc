// Shell commands and etcd's flags, as they appear in manifests, units and scripts.
//
// Promise: any text that we quote for a shell is read back as that one word.
#include "rescue/advice/node/flags.h"
#include "rescue/common/base/command.h"
#include "tests/suites/fuzz/fuzz.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(AsText(fuzz::Input(data, size)));
  const node::Variables variables = {{"NAME", "cp-0"}, {"FLAGS", "--a=b $FLAGS"}, {"EMPTY", ""}};
  for (const auto& command : node::SplitCommands(text, variables)) {
    PROMISE(node::FindRunner(command) <= command.size());
    if (const auto arguments = node::ArgumentsOfEtcd(command)) {
      PROMISE(node::ParseFlags(*arguments).size() <= arguments->size());
    }
  }
  (void)node::WithoutShell({"/bin/sh", "-c", text}, variables);
  if (!text.contains('$')) PROMISE(node::ExpandVariables(text, variables) == text);
  (void)node::ExpandVariables(text, variables);

  if (std::ranges::all_of(text,
                          [](char character) { return character >= ' ' && character <= '~'; })) {
    const std::vector<std::vector<std::string>> expected = {{"echo", text}};
    PROMISE(node::SplitCommands("echo " + ShellWord(text), variables) == expected);
  }
  return 0;
}
