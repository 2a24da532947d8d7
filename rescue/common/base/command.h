// Commands for people to paste: whatever was read from a disk stands in them as plain text.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

// What stands in a command's text for a value: "NAME" in "etcdctl member add NAME".
struct StandIn {
  std::string_view word;
  std::string_view value;  // empty: not known, and the word stays
};

// `commands` with every word replaced by its value, quoted for the shell that it stands in, with the
// rest of its argument: --file='/odd place/etcd.yaml'. What stands in quotes is itself a command, for
// another shell: sh -c 'rm PATH'. Each line begins anew.
std::string FillIn(std::string_view commands, std::span<const StandIn> words);

// " --peer-url A --peer-url B", for an option that may be repeated.
Prose FormatOptions(std::string_view option, std::span<const std::string> values);

}  // namespace rescue
