#include "rescue/common/base/trusted_cas.h"

#include <sys/stat.h>

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fixtures.h"

namespace rescue::store {
namespace {

using Certificates = std::set<std::string>;

// Returns a PEM block that cannot be decoded. Real certificates are tested in tests/suites/stores.
std::string PemBlock(std::string_view content, std::string_view label = "CERTIFICATE") {
  return fmt::format("-----BEGIN {0}-----\n{1}\n-----END {0}-----", label, content);
}

struct MachineWithCas : testing::TemporaryDirectory {
  std::string Write(const std::string& name, const std::string& text) const {
    const std::filesystem::path file = path() / name;
    std::filesystem::create_directories(file.parent_path());
    testing::WriteFileBytes(file, AsBytes(text));
    return file;
  }
  SystemCas Read(const std::string& file = "", const std::string& directories = "") const {
    return ReadSystemCas({file, directories, path()});
  }
};

TEST_CASE("FindsTheCasOfEachDistribution") {
  for (const char* const bundle :
       {"etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt",
        "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "etc/ssl/ca-bundle.pem",
        "var/lib/ca-certificates/ca-bundle.pem", "etc/ssl/cert.pem", "etc/ssl/certs/mounted.pem"}) {
    INFO(bundle);
    const MachineWithCas machine;
    CHECK(machine.Read().certificates.empty());
    machine.Write(bundle, "# A\n" + PemBlock("a") + "\n\n# B\n" + PemBlock("b") + "\n");
    CHECK(machine.Read().certificates == Certificates{PemBlock("a"), PemBlock("b")});
    CHECK(machine.Read().problems.empty());
  }
}

TEST_CASE("SkipsEmptyBundlesDanglingLinksAndPipes") {
  const MachineWithCas machine;
  machine.Write("etc/ssl/certs/ca-certificates.crt", "");
  machine.Write("etc/ssl/cert.pem", PemBlock("a"));
  std::filesystem::create_symlink("missing", machine.path() / "etc/ssl/certs/12345678.0");
  REQUIRE(::mkfifo((machine.path() / "etc/ssl/certs/pipe").c_str(), 0600) == 0);
  CHECK(machine.Read().certificates == Certificates{PemBlock("a")});
}

TEST_CASE("VariablesReplaceTheUsualCaLocations") {
  const MachineWithCas machine;
  machine.Write("etc/ssl/cert.pem", PemBlock("bundle"));
  machine.Write("etc/ssl/certs/one.pem", PemBlock("usual"));
  machine.Write("a/ca.crt", PemBlock("a"));
  machine.Write("b/ca.crt", PemBlock("b"));
  const std::string file = machine.Write("own.pem", PemBlock("own"));
  const std::string directories = fmt::format("{0}/a::{0}/b", machine.path().string());
  CHECK(machine.Read(file).certificates == Certificates{PemBlock("own"), PemBlock("usual")});
  CHECK(machine.Read("", directories).certificates ==
        Certificates{PemBlock("bundle"), PemBlock("a"), PemBlock("b")});
  CHECK(machine.Read(file, directories).problems.empty());
}

TEST_CASE("ReportsVariablesThatLeadToNoCa") {
  const MachineWithCas machine;
  const std::string missing = machine.path() / "missing";
  for (const std::string& file :
       {missing, machine.Write("key.pem", PemBlock("k", "PRIVATE KEY"))}) {
    const SystemCas cas = machine.Read(file, missing);
    CHECK(cas.certificates.empty());
    REQUIRE(cas.problems.size() == 2);
    CHECK(cas.problems[0].starts_with("SSL_CERT_FILE: "));
    CHECK(cas.problems[0].contains(file));
    CHECK(cas.problems[1].starts_with("SSL_CERT_DIR: "));
  }
}

TEST_CASE("ATruncatedCertificateDoesNotHideTheNext") {
  const std::string trusted = PemBlock("b", "TRUSTED CERTIFICATE");
  const std::string whole = PemBlock("truncated");
  for (std::size_t size = 0; size < whole.size(); ++size) {
    const std::string pem =
        fmt::format("{}\n{}\n{}", whole.substr(0, size), PemBlock("a"), trusted);
    CHECK(SplitCertificates(pem) == Certificates{PemBlock("a"), trusted});
  }
}

TEST_CASE("UndecodableCertificatesMakeNoStore") {
  CHECK(MakeCertificateStore({}) == nullptr);
  CHECK(MakeCertificateStore({PemBlock("AAAA")}) == nullptr);
}

}  // namespace
}  // namespace rescue::store
