// The URL of a member or a listener, and what its host means. Whether etcd accepts a URL is decided
// by etcd::CheckPeerUrls.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

struct Url {
  std::string scheme;
  std::string host;  // An IPv6 address has no brackets.
  std::string port;

  // Takes "https://[fd00::1]:2380/path". Every part may be missing, so it also takes a bare host.
  static Url Of(std::string_view text);

  std::string HostInBrackets() const { return host.contains(':') ? "[" + host + "]" : host; }
  std::string Authority() const { return HostInBrackets() + ":" + port; }
  std::string Text() const { return scheme + "://" + Authority(); }
};

// A host in the one form in which it is compared.
struct CanonicalHost {
  std::string text;
  bool is_address = false;

  static CanonicalHost Of(const std::string& host);
  bool is_loopback() const {
    return is_address ? text.starts_with("127.") || text == "::1" : text == "localhost";
  }
};

// Whether the URL leads only to the machine on which it is used.
bool IsLoopback(std::string_view url);
// Whether there are URLs, and all of them are loopback URLs.
bool AreAllLoopback(const std::vector<std::string>& urls);
// Whether a listener with this URL takes connections on every address of its machine.
bool ListensEverywhere(std::string_view url);

// Compares text, as etcd's member list does. node::SpellAsListed unifies the spellings first.
inline bool HaveCommonUrl(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  return std::ranges::find_first_of(a, b) != a.end();
}

}  // namespace rescue
