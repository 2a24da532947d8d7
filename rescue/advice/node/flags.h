// Command lines and variables as Go, Kubernetes, systemd and shells read them.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::node {

using Variables = std::map<std::string, std::string>;

// Flag values by name, without dashes. -flag, --flag, --flag=value and --flag value are the same;
// a later occurrence wins; parsing ends at "--" or at the first word that is no flag
// (Go, flag.FlagSet.parseOne). A boolean flag never takes the next word; alone it means "true".
// A flag that etcd may not know at all does not hide the --flag after it.
Variables ParseFlags(const std::vector<std::string>& arguments);

// "true", "1", "t", "T", "TRUE", "True" (Go, strconv.ParseBool).
bool IsTrue(std::string_view value);

// Kubernetes' $(NAME) in commands and arguments; "$$" is one "$", unknown names stay as they are
// (k8s.io/kubernetes third_party/forked/golang/expansion).
std::string ExpandVariables(std::string_view text, const Variables& variables);

// Lines NAME=VALUE, as systemd's EnvironmentFile= and shells read them.
Variables ReadVariableLines(std::string_view text);

// "a,b" -> {"a", "b"}, without empty parts.
std::vector<std::string> SplitList(std::string_view text);
// Unlike SplitList, this keeps empty parts.
std::vector<std::string> SplitAt(std::string_view text, char separator);

// The commands of a shell's text, or of a systemd unit's line, each as its words: quotes,
// backslashes, comments, $NAME, ${NAME} and $@. What only a running shell knows stays as it is.
// wordexp refuses `;`, line breaks and `$(...)`, and would expand patterns on the wrong machine.
std::vector<std::vector<std::string>> SplitCommands(std::string_view text,
                                                    const Variables& variables);

// Where a command starts a container (docker, podman, nerdctl, ctr): its word "run", or its end.
std::size_t FindRunner(const std::vector<std::string>& command);

// The values of an option of `docker run`, podman, nerdctl or ctr in a command ("-v", "--volume").
std::vector<std::string> ContainerOptions(const std::vector<std::string>& command,
                                          std::string_view letter, std::string_view name);

// A command, and the variables that it sees.
struct Start {
  std::vector<std::string> command;
  Variables variables;
  bool is_in_script = false;  // which may add flags, or change the working directory
};
// Where a shell's script starts etcd, with that command in the shell's place ("docker run IMAGE
// etcd"), and what the script has set; any other one as it is.
Start WithoutShell(const std::vector<std::string>& command, const Variables& variables);

// Of a command that starts etcd, perhaps by way of others (nice, docker run), the words after its
// name; nothing when it starts another program.
std::optional<std::vector<std::string>> ArgumentsOfEtcd(const std::vector<std::string>& command);

}  // namespace rescue::node
