#include "rescue/etcd/kubernetes/json_syntax.h"

#include <algorithm>
#include <string>

namespace rescue::kubernetes {
namespace {

class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : at_(text.begin()), end_(text.end()) {}

  bool Document() {
    std::string open;  // the closing brackets that are still expected
    while (true) {
      if (open.ends_with('}') && !(Token('"') && RestOfString() && Token(':'))) return false;
      if (const bool is_object = Token('{'); is_object || Take('[')) {
        open += is_object ? '}' : ']';
        if (!Token(open.back())) continue;
        open.pop_back();
      } else if (!Scalar()) {
        return false;
      }
      while (!open.empty() && Token(open.back())) open.pop_back();
      if (!Token(',')) return open.empty() && at_ == end_;
      if (open.empty()) return false;
    }
  }

 private:
  bool Take(char expected) {
    if (at_ == end_ || *at_ != expected) return false;
    ++at_;
    return true;
  }

  bool Token(char expected) {
    while (at_ != end_ && (*at_ == ' ' || *at_ == '\n' || *at_ == '\t' || *at_ == '\r')) ++at_;
    return Take(expected);
  }

  bool Digits() {
    const auto* const start = at_;
    while (at_ != end_ && *at_ >= '0' && *at_ <= '9') ++at_;
    return at_ != start;
  }

  bool Scalar() {
    if (Take('"')) return RestOfString();
    for (const std::string_view word : {"true", "false", "null"}) {
      if (!std::string_view(at_, end_).starts_with(word)) continue;
      at_ += word.size();
      return true;
    }
    Take('-');
    if ((!Take('0') && !Digits()) || (Take('.') && !Digits())) return false;
    if (!Take('e') && !Take('E')) return true;
    if (!Take('+')) Take('-');
    return Digits();
  }

  bool RestOfString() {
    while (true) {
      at_ =
          std::find_if(at_, end_, [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; });
      if (!Take('\\')) return Take('"');
      const bool is_code = Take('u');
      const std::string_view allowed = is_code ? "0123456789abcdefABCDEF" : R"("\/bfnrt)";
      for (int left = is_code ? 4 : 1; left > 0; --left, ++at_) {
        if (at_ == end_ || !allowed.contains(*at_)) return false;
      }
    }
  }

  std::string_view::iterator at_;
  std::string_view::iterator end_;
};

}  // namespace

bool HasJsonSyntax(std::string_view text) { return JsonScanner(text).Document(); }

}  // namespace rescue::kubernetes
