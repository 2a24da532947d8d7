#include "rescue/repair/report/disk.h"

#include "rescue/repair/report/lines.h"
#include "rescue/unlock/disk/luks2.h"

namespace rescue::disk {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(HeaderFinding, code, text)
}  // namespace rescue::disk

namespace rescue::report {
namespace {

using nlohmann::json;

json CopyJson(const disk::HeaderCopy& copy) {
  if (!copy.damage.empty()) {
    return {{"state", "damaged"}, {"damage", copy.damage}};
  }
  return {{"state", "valid"},    {"sequence", copy.sequence},   {"uuid", copy.uuid},
          {"label", copy.label}, {"subsystem", copy.subsystem}, {"checksum", copy.checksum}};
}

json SlotsJson(const disk::Header& header) {
  json list = json::array();
  for (const auto& slot : header.key_slots) {
    list.push_back({{"number", slot.number},
                    {"key_size", slot.key_size},
                    {"kdf", slot.derivation.type},
                    {"iterations", slot.derivation.iterations},
                    {"memory_kib", slot.derivation.memory_kib},
                    {"threads", slot.derivation.threads}});
  }
  return list;
}

json TokensJson(const disk::Header& header) {
  json list = json::array();
  for (const auto& token : header.tokens) {
    json object = {{"number", token.number}, {"type", Printable(token.type, 60)}};
    if (token.initialized) object["initialised"] = *token.initialized;
    list.push_back(std::move(object));
  }
  return list;
}

json HeaderJson(const disk::Header& header) {
  json document = {{"uses", header.uses_secondary ? "second" : "first"},
                   {"first", CopyJson(header.primary)},
                   {"second", CopyJson(header.secondary)},
                   {"key_slots", SlotsJson(header)},
                   {"tokens", TokensJson(header)},
                   {"findings", header.findings},
                   {"security_sha256", ToHex(disk::SecurityDigest(header))}};
  if (header.segments.size() == 1) {
    const disk::Segment& segment = header.segments.front();
    document["cipher"] = Printable(segment.cipher, 60);
    document["sector_size"] = segment.sector_size;
    document["integrity"] = Printable(segment.integrity, 60);
  }
  return document;
}

std::string_view BasisText(BootSafety::Basis basis) {
  return WordFor(basis, {"only the LUKS header was checked", "only the LUKS header was checked",
                         "the LUKS header, token, file system, free space and node state meet the "
                         "node's requirements",
                         "checked again after closing the disk: the LUKS header, token, file "
                         "system, free space and node "
                         "state meet the node's requirements"});
}

}  // namespace

json ToJson(const disk::FoundDisk& found) {
  json document = {{"path", found.path},
                   {"size", found.size},
                   {"model", found.model},
                   {"serial", found.serial},
                   {"names", found.names},
                   {"read_only", found.read_only},
                   {"kind", WordFor(found.inside.kind, {"unknown", "luks2", "file-system",
                                                        "container", "partitioned", "other"})},
                   {"content", found.inside.word},
                   {"uuid", found.inside.uuid},
                   {"luks_uuid", found.luks_uuid},
                   {"label", found.inside.label},
                   {"in_use", found.in_use},
                   {"candidate", found.is_candidate},
                   {"state_token", found.has_state_token},
                   {"why", found.why}};
  if (found.has_never_joined) document["never_joined"] = true;
  for (const auto& below : found.below) document["lies_on"].push_back(below.path);
  if (!found.etcds.empty()) document["etcds"] = found.etcds;
  if (const auto& unwritable = found.unwritable) {
    document["unwritable"] = {
        {"code", unwritable->code}, {"why", unwritable->message}, {"next", unwritable->hint}};
  }
  if (found.inside.header) document["header"] = HeaderJson(*found.inside.header);
  return document;
}

json ToJson(const DiskFacts& facts) {
  json document = ToJson(facts.found);
  document["profile"] = Name(facts.profile);
  document["findings"] = facts.findings;
  document["boot"] = {{"safe", Name(facts.boot.answer)},
                      {"because", facts.boot.because},
                      {"basis", Name(facts.boot.basis)}};
  document["warnings"] = facts.warnings;
  if (facts.cost) {
    document["unlock"] = {{"key_slots", facts.cost->key_slots}, {"memory", facts.cost->memory}};
  }
  if (facts.key_slot >= 0) document["key_slot"] = facts.key_slot;
  if (facts.token >= 0) document["token"] = facts.token;
  if (!facts.file_system.empty()) document["file_system"] = facts.file_system;
  const DiskPreparation& preparation = facts.preparation;
  if (preparation.changes_disk() || preparation.full || !preparation.corrupt.empty()) {
    document["preparation"] = ToJson(preparation);
  }
  return document;
}

std::vector<AnswerLine> Details(const DiskFacts& facts, bool is_written) {
  std::vector<AnswerLine> lines;
  Row(lines, "disk", "{}", disk::Describe(facts.found));
  const BootSafety& boot = facts.boot;
  if (boot.answer == BootSafety::Answer::kYes) {
    Row(lines, "boot", "safe to boot: yes, {}", BasisText(boot.basis));
  } else if (boot.answer == BootSafety::Answer::kNo) {
    std::string_view label = "WARNING";
    for (const auto& reason : boot.because) {
      Row(lines, std::exchange(label, ""), "NOT SAFE TO BOOT: {}", reason);
    }
  } else if (!boot.because.empty()) {
    Row(lines, "boot", "safe to boot: not assessed, {}", fmt::join(boot.because, "; "));
  }
  std::string_view label = "header";
  for (const auto& finding : facts.findings) {
    Row(lines, std::exchange(label, ""), "{}: {}", finding.code, finding.text);
  }
  std::ranges::move(PreparationDetails(facts.preparation, is_written), std::back_inserter(lines));
  List(lines, "warning", facts.warnings);
  return lines;
}

TextLines DescribeDisks(const std::vector<disk::FoundDisk>& disks) {
  TextLines lines;
  for (const auto& disk : disks) {
    std::size_t depth = 0;
    for (const auto* below = &disk; !below->below.empty(); below = &below->below.front()) ++depth;
    const std::string indent(2 * depth, ' ');
    std::string line = fmt::format("{}{}  {}", indent, disk.path, FormatSize(disk.size));
    if (!disk.inside.word.empty()) line += "  " + disk.inside.word;
    lines.push_back(std::move(line));
    std::vector<std::string> notes = disk.etcds.empty() ? std::vector{disk.why} : disk.etcds;
    if (disk.unwritable) notes.push_back("warning: " + disk.unwritable->message);
    if (disk.is_candidate && !disk.inside.uuid.empty()) notes.push_back("UUID " + disk.inside.uuid);
    if (disk.inside.header) {
      for (const auto& finding : disk.inside.header->findings) {
        notes.push_back(fmt::format("header: {}: {}", finding.code, finding.text));
      }
    }
    for (const std::string& note : notes) {
      lines.emplace_back(indent + "    ", note).wraps_in_files = true;
    }
  }
  if (lines.empty()) lines.emplace_back("no disks found");
  return lines;
}

std::string Describe(const disk::UnlockCost& cost) {
  return fmt::format("unlocking needs {} of memory; up to {} will be tried",
                     FormatSize(cost.memory),
                     Plural(cost.key_slots, "# LUKS key slot", "# LUKS key slots"));
}

}  // namespace rescue::report
