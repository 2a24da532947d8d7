#include "rescue/live/network/message.h"

#include "rescue/common/base/text_encoding.h"

namespace rescue::http {

Server Server::Of(std::string_view url) {
  Server server{Url::Of(url), !url.starts_with("http:")};
  server.scheme = server.tls ? "https" : "http";
  server.host = LowerCase(server.host);
  if (server.port.empty()) server.port = server.tls ? "443" : "80";
  return server;
}

std::uint64_t NumberIn(std::string_view text, int base) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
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
