#include "rescue/advice/node/quota.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/advice/node/volume_testing.h"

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

TEST_CASE("ASettingIsChangedInItsOwnFileAndNeverInTheUnitOfAPackage") {
  const testing::Volume node;
  node.AddMember("srv/kv");
  const auto install = [&](const std::string& lines) {
    node.Add(
        "usr/lib/systemd/system/etcd.service",
        "[Service]\nEnvironment=ETCD_DATA_DIR=/srv/kv\nEnvironmentFile=-/etc/kv.env\n" + lines);
  };
  const auto how = [&] {
    const Layout layout = LayoutOnMachine(*node.View(), "/srv/kv");
    // A process does not tell where its settings come from.
    const Running running[] = {
        {ManifestOf({"etcd", "--quota-backend-bytes=5"}, {}, "process 9"), "srv/kv", "", {}, 9}};
    const Layout beside_etcd = LayoutOnMachine(*node.View(), "/srv/kv", running);
    if (!layout.etcd.value().quota_backend_bytes.empty())
      CHECK(HowToSetQuota(&beside_etcd, 7) == HowToSetQuota(&layout, 7));
    return HowToSetQuota(&layout, 7);
  };
  const std::string in_drop_in = "set --quota-backend-bytes=7 in a drop-in (`systemctl edit etcd`)";
  install("ExecStart=/usr/bin/etcd $DAEMON_ARGS\n");
  CHECK(how() == in_drop_in);
  node.Add("etc/kv.env", "# nothing\n");
  CHECK(how() == "add the line ETCD_QUOTA_BACKEND_BYTES=7 to /etc/kv.env");
  node.Add("etc/kv.env", "DAEMON_ARGS=--name=a --quota-backend-bytes=5\n");
  CHECK(how() == "set --quota-backend-bytes in /etc/kv.env to 7");

  node.Add("etc/kv.env", "QUOTA=5\n");
  install("ExecStart=/usr/bin/etcd --quota-backend-bytes=\"${QUOTA}\"\n");
  CHECK(how() == "set --quota-backend-bytes in /etc/kv.env to 7");
  install("ExecStart=/usr/bin/etcd --quota-backend-bytes 5\n");
  CHECK(how() == in_drop_in);
  install("Environment=ETCD_QUOTA_BACKEND_BYTES=5\nExecStart=/usr/bin/etcd\n");
  CHECK(how() == "set ETCD_QUOTA_BACKEND_BYTES in /etc/kv.env to 7");

  const std::string drop_in = "etc/systemd/system/etcd.service.d/quota.conf";
  for (const char* const lines : {"Environment=ETCD_QUOTA_BACKEND_BYTES=6\n",
                                  "ExecStart=\nExecStart=/usr/bin/etcd -quota-backend-bytes=6\n"}) {
    node.Add(drop_in, std::string("[Service]\n") + lines);
    CHECK(how().ends_with(" in /" + drop_in + " to 7, then run `systemctl daemon-reload`"));
  }
  node.Add(drop_in, "[Service]\nExecStart=\nExecStart=/usr/bin/etcd --config-file=/etc/kv.yml\n");
  node.Add("etc/kv.yml", "data-dir: /srv/kv\n");
  CHECK(how() == "add the line \"quota-backend-bytes: 7\" to /etc/kv.yml");
}

}  // namespace
}  // namespace rescue::node
