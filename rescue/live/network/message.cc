#include "rescue/live/network/message.h"

#include <charconv>

#include "rescue/common/base/text_encoding.h"

namespace rescue::http {

Server Server::Of(std::string_view url) {
  Server server;
  server.tls = !url.starts_with("http:");
  if (const auto scheme = url.find("://"); scheme != std::string_view::npos) {
    url.remove_prefix(scheme + 3);
  }
  url = url.substr(0, url.find('/'));
  const auto bracket = url.starts_with('[') ? url.find(']') : 0;
  const auto colon = std::min(url.find(':', std::min(bracket, url.size())), url.size());
  server.host = LowerCase(std::string(url.substr(0, colon)));
  if (server.host.starts_with('[')) server.host = server.host.substr(1, server.host.find(']') - 1);
  server.port = url.substr(std::min(colon + 1, url.size()));
  if (server.port.empty()) server.port = server.tls ? "443" : "80";
  return server;
}

std::string Server::Authority() const {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

std::uint64_t NumberIn(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::string Encode(std::string_view text, bool slashes) {
  std::string encoded;
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '_' || c == '.' || c == '~' || (slashes && c == '/');
    if (plain) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

std::string Decode(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = text[i] == '%' ? ParseHex(text.substr(i + 1, 2)) : std::nullopt;
    decoded += byte && !byte->empty() ? static_cast<char>(byte->front()) : text[i];
    if (byte && !byte->empty()) i += 2;
  }
  return decoded;
}

std::string EncodeForm(const Fields& fields) {
  Fields encoded;  // stores sign the fields in this order
  for (const auto& [name, value] : fields) encoded[Encode(name)] = Encode(value);
  std::string text;
  for (const auto& [name, value] : encoded) {
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, value);
  }
  return text;
}

std::string Request::Host() const {
  const Server server = Server::Of(origin);
  std::string host = server.Authority();
  // Stores do not expect the default port in a signed header.
  if (server.port == (server.tls ? "443" : "80")) host.resize(host.rfind(':'));
  return host;
}

}  // namespace rescue::http
