#include "rescue/advice/node/quota.h"

namespace rescue::node {
namespace {

constexpr std::string_view kQuotaFlag = "quota-backend-bytes";

std::string QuotaInFile(ManifestForm form, const std::string& file, std::uint64_t bytes) {
  if (file.contains(".service")) {
    return fmt::format("add --{}={} to ExecStart in {}, then run `systemctl daemon-reload`",
                       kQuotaFlag, bytes, file);
  }
  switch (form) {
    case ManifestForm::kVariables:
      return fmt::format("add the line ETCD_QUOTA_BACKEND_BYTES={} to {}", bytes, file);
    case ManifestForm::kYaml:
      return fmt::format("add the line \"{}: {}\" to {}", kQuotaFlag, bytes, file);
    default:
      return fmt::format("add --{}={} to etcd's arguments in {}", kQuotaFlag, bytes, file);
  }
}

}  // namespace

std::optional<std::uint64_t> QuotaOf(const Layout* layout) {
  if (layout == nullptr || !layout->etcd) return std::nullopt;
  // etcd ignores its flags then. The settings of a file that was read have taken their place.
  const bool has_unread_config = layout->etcd->where.contains("config-file");
  if (has_unread_config) return std::nullopt;
  const std::string& text = layout->etcd->quota_backend_bytes;
  if (text.empty()) {
    return layout->etcd->shell_command ? std::nullopt : std::optional(kDefaultQuota);
  }
  const auto bytes = ParseInteger<std::int64_t>(text);
  if (!bytes) return std::nullopt;
  if (*bytes < 0) return std::numeric_limits<std::int64_t>::max();
  return *bytes == 0 ? kDefaultQuota : static_cast<std::uint64_t>(*bytes);
}

std::uint64_t SuggestQuota(std::uint64_t database_bytes) {
  return std::max(kDefaultQuota, (2 * database_bytes + kGiB - 1) / kGiB * kGiB);
}

std::string HowToSetQuota(const Layout* layout, std::uint64_t bytes) {
  std::string anywhere = fmt::format("start etcd with --{}={}", kQuotaFlag, bytes);
  if (layout == nullptr) return anywhere;
  const NodeKind& kind = *layout->host.kind;
  // These write etcd's configuration themselves at each start.
  if (!kind.home.settings.empty()) {
    return fmt::format("add \"{}={}\" to the etcd-arg list in {}", kQuotaFlag, bytes,
                       Printable(layout->host.settings.value, 200));
  }
  if (kind.form == ManifestForm::kK0s) {
    return fmt::format("set spec.storage.etcd.extraArgs.{} to \"{}\" in {}", kQuotaFlag, bytes,
                       Printable(layout->host.manifest.value, 200));
  }
  if (kind.name == "talos") {
    return fmt::format("set cluster.etcd.extraArgs.{} to \"{}\" with `talosctl edit machineconfig`",
                       kQuotaFlag, bytes);
  }
  if (!layout->etcd) return anywhere;
  const Manifest& etcd = *layout->etcd;
  if (const std::string& file = etcd.settings_file.empty() ? etcd.config_file : etcd.settings_file;
      !file.empty() && !etcd.where.contains(std::string(kQuotaFlag))) {
    return QuotaInFile(ManifestForm::kYaml, Printable(file, 200), bytes);
  }
  const auto where = etcd.where.find(std::string(kQuotaFlag));
  const Origin origin = where == etcd.where.end() ? Origin() : where->second;
  const std::string place = Printable(PlaceOfFlags(*layout, origin), 400);
  if (place.empty()) return anywhere;
  if (!place.starts_with('/')) return fmt::format("set --{}={} in {}", kQuotaFlag, bytes, place);
  if (origin.place.starts_with('/')) {
    return fmt::format("set {} to {}{}", Origin{origin.name, place}.Text(), bytes,
                       place.contains(".service") ? ", then run `systemctl daemon-reload`" : "");
  }
  return QuotaInFile(place == etcd.variables_file ? ManifestForm::kVariables : kind.form, place,
                     bytes);
}

}  // namespace rescue::node
