// The XML in an object store's response.
//
// Promise: what the parser accepts can be written again, and then parses to the same tree.
#include "rescue/live/store_reader/xml.h"
#include "tests/suites/fuzz/fuzz.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

namespace {

std::string WriteXml(const store::Element& element) {
  std::string text = "<" + element.name + ">";
  for (const char character : element.text) {
    text += character == '&' ? "&amp;" : character == '<' ? "&lt;" : std::string(1, character);
  }
  for (const store::Element& child : element.children) text += WriteXml(child);
  return text + "</" + element.name + ">";
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto root = store::ParseXml(AsText(fuzz::Input(data, size)));
  if (!root) return 0;
  const std::string written = WriteXml(*root);
  const auto again = store::ParseXml(written);
  PROMISE(again);
  PROMISE(WriteXml(*again) == written);
  return 0;
}
