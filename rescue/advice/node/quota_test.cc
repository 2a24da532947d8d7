#include "rescue/advice/node/quota.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"

namespace rescue::node {
namespace {

Layout LayoutWithQuota(std::string_view kind, const std::string& file, const std::string& quota) {
  std::vector<std::string> command = {"etcd"};
  if (!quota.empty()) command.push_back("--quota-backend-bytes=" + quota);
  Layout layout;
  layout.host = testing::UsualNode(kind);
  layout.manifest = file.substr(1);
  layout.etcd = ManifestOf(command, {}, file);
  return layout;
}

TEST_CASE("ReadsTheQuotaAsEtcdDoes") {
  const auto quota = [](const std::string& text) {
    const Layout layout = LayoutWithQuota("kubeadm", "/etcd.yaml", text);
    return QuotaOf(&layout);
  };
  CHECK(quota("8589934592") == 8 * kGiB);
  CHECK(quota("") == kDefaultQuota);
  CHECK(quota("0") == kDefaultQuota);
  CHECK(quota("-1") > 1000 * kGiB);
  CHECK_FALSE(quota("8G"));
  CHECK_FALSE(QuotaOf(nullptr));
}

TEST_CASE("TheDefaultQuotaCountsOnlyIfTheSettingsWereSeen") {
  Layout layout;
  layout.etcd = ManifestOf({"/start.sh"}, {}, "/unit");
  CHECK_FALSE(QuotaOf(&layout));
  layout.etcd = ManifestOf({"etcd", "--config-file=/unread.yaml"}, {}, "/unit");
  CHECK_FALSE(QuotaOf(&layout));
  layout.etcd = ParseManifest("name: m1\n", "/read.yaml", ManifestForm::kYaml).value();
  CHECK(QuotaOf(&layout) == kDefaultQuota);
}

TEST_CASE("NamesThePlaceWhereThisNodeSetsTheQuota") {
  const auto how = [](std::string_view kind, const std::string& file, const std::string& quota) {
    const Layout layout = LayoutWithQuota(kind, file, quota);
    return HowToSetQuota(&layout, 7);
  };
  CHECK(how("kubeadm", "/m/etcd.yaml", "") ==
        "add --quota-backend-bytes=7 to etcd's arguments in /m/etcd.yaml");
  CHECK(how("kubeadm", "/m/etcd.yaml", "5") == "set --quota-backend-bytes in /m/etcd.yaml to 7");
  CHECK(how("debian", "/etc/default/etcd", "") ==
        "add the line ETCD_QUOTA_BACKEND_BYTES=7 to /etc/default/etcd");
  CHECK(how("service", "/s/etcd.service", "5").ends_with("`systemctl daemon-reload`"));
  CHECK(how("k3s", "/db/etcd/config", "5") ==
        "add \"quota-backend-bytes=7\" to the etcd-arg list in /etc/rancher/k3s/config.yaml");
  CHECK(HowToSetQuota(nullptr, 7) == "start etcd with --quota-backend-bytes=7");
}

}  // namespace
}  // namespace rescue::node
