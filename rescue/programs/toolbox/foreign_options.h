// Options that operators know from etcdutl, etcdctl and other tools, and what takes their place.
#pragma once

#include <string_view>

namespace rescue::cli {

struct ForeignOption {
  std::string_view name;
  bool takes_value = false;
  // Our option with the same meaning. It is suggested if the command has it.
  std::string_view equivalent = {};
  // Why the command can run without the option. If this is empty, omitting it is not suggested.
  std::string_view why_unneeded = {};
};

inline constexpr std::string_view kReadsFiles =
    "this command reads etcd's files, and `diagnose` contacts a running cluster";
inline constexpr std::string_view kOneMember =
    "a recovery starts with one member, and `rejoin` adds the others";
inline constexpr std::string_view kOwnTimeouts = "this command chooses its own timeouts";
inline constexpr std::string_view kNoLogin =
    "only `rejoin` logs in, and it prompts for the password";
inline constexpr std::string_view kTextOutput = "the output is text, and most commands take --json";

// A row applies only to commands that do not have an option of that name.
inline constexpr ForeignOption kForeignOptions[] = {
    // etcdutl and etcd
    {"--skip-hash-check", false, "--accept-hash-mismatch", "this command restores no snapshot"},
    {"--initial-advertise-peer-urls", true, "--peer-url"},
    {"--initial-cluster", true, "", kOneMember},
    {"--initial-cluster-state", true, "", kOneMember},
    {"--initial-memory-map-size", true, "", "the database may have any size"},
    {"--force-new-cluster", false, "", "it is the default strategy of `apply`"},
    {"--write-out", true, "--json", kTextOutput},
    {"-w", true, "--json", kTextOutput},
    // etcdctl
    {"--endpoints", true, "", kReadsFiles},
    {"--cacert", true, "", kReadsFiles},
    {"--cert", true, "", kReadsFiles},
    {"--key", true, "", kReadsFiles},
    {"--insecure-skip-tls-verify", false, "", kReadsFiles},
    {"--insecure-transport", false, "", "the scheme of a URL decides whether TLS is used"},
    {"--cluster", false, "", "`diagnose` always contacts all members"},
    {"--user", true, "", kNoLogin},
    {"--password", true, "", kNoLogin},
    {"--command-timeout", true, "", kOwnTimeouts},
    {"--dial-timeout", true, "", kOwnTimeouts},
    {"--keepalive-time", true, "", kOwnTimeouts},
    {"--keepalive-timeout", true, "", kOwnTimeouts},
    {"--peer-urls", true, "--peer-url"},
    {"--learner", false, "", "`rejoin` adds the member as a learner, and then promotes it"},
    {"--physical", false, "", "`apply --compact` always removes the old revisions"},
    {"--keys-only", false, "", "`keys` shows values only with --values"},
    {"--hex", false, "", "bytes that are not printable are always escaped"},
    {"--from-key", true, "--start-key"},
    {"--debug", false, "--verbose"},
    // Common habits
    {"--output", true, "--out"},
    {"-o", true, "--out"},
    {"--format", true, "--json", kTextOutput},
    {"--dir", true, "--data-dir"},
    {"--directory", true, "--data-dir"},
    {"--snapshot", true, "--from"},
    {"--backup", true, "--from"},
    {"--revision", true, "--rev"},
    {"--rev", true, "--to-revision"},
    {"--defrag", false, "--compact"},
    {"--dry-run", false, "--check"},
    {"--force", false, "", "each refusal names the option that overrides it"},
    {"-y", false, "--yes"},
};

}  // namespace rescue::cli
