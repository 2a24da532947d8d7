#include "rescue/common/base/wrap.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::wrap_test {
namespace {

using Rows = std::vector<std::string>;

TEST_CASE("ProseIsWrappedOnlyAtSpaces") {
  CHECK(Wrapped("", 10) == Rows{""});
  CHECK(Wrapped("one two three", 7) == Rows{"one two", "three"});
  CHECK(Wrapped("in /var/lib/etcd now", 7) == Rows{"in", "/var/lib/etcd", "now"});
  CHECK(Wrapped("a   b   column", 7) == Rows{"a   b", "column"});
  CHECK(Wrapped("one ` two three", 7) == Rows{"one `", "two", "three"});
}

TEST_CASE("ACommandIsNeverWrapped") {
  CHECK(Wrapped("first try `ls -l  /a`, then stop", 12) ==
        Rows{"first try", "`ls -l  /a`,", "then stop"});
  CHECK(Wrapped("to see the files, run: ls -l /a /b /c", 24) ==
        Rows{"to see the files, run:", "ls -l /a /b /c"});
  CHECK(Wrapped(Offer("first list them: {}", AsCommand("ls -l /a /b")), 20) ==
        Rows{"first list them:", "ls -l /a /b"});
  CHECK(Wrapped(Offer("first list them: <$ls -l /a>; stop"), 20) ==
        Rows{"first list them:", "ls -l /a; stop"});
  CHECK(Wrapped("1. " + AsCommand("ls -l /a /b"), 8) == Rows{"1. ls -l /a /b"});
}

TEST_CASE("OnlyCommandsGetThePathOfTheProgram") {
  const auto with_path = [](const Prose& prose) { return WithProgram(prose, "./er").text(); };
  CHECK(with_path("etcd-rescue cannot help; see `etcd-rescue check`") ==
        "etcd-rescue cannot help; see `./er check`");
  CHECK(with_path(AsCommand("ssh a etcd-rescue inspect | sudo etcd-rescue compare -")) ==
        "ssh a etcd-rescue inspect | sudo ./er compare -");
  CHECK(with_path(AsCommand("etcd-rescue plan etcd-rescue --from 'a; etcd-rescue b'")) ==
        "./er plan etcd-rescue --from 'a; etcd-rescue b'");
  CHECK(with_path(AsCommand("etcd-rescue plan " + ShellWord("it's; etcd-rescue b"))) ==
        "./er plan " + ShellWord("it's; etcd-rescue b"));
}

}  // namespace
}  // namespace rescue::wrap_test
