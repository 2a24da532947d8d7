#include "rescue/repair/report/boot_safety.h"

namespace rescue::report {
namespace {

bool LooksLikeConstellation(const BootQuestion& question) {
  if (question.header != nullptr && disk::HasStateToken(*question.header)) return true;
  return question.layout != nullptr && question.layout->host.kind->checks_disk;
}

void AddVolumeObjections(const BootQuestion& question, std::vector<std::string>& because) {
  if (question.file_system != "ext4") {
    because.push_back(fmt::format(
        "the volume has {} instead of an intact ext4 file system, so the node would create a new, "
        "empty file system",
        question.file_system.empty() ? "no file system" : question.file_system));
  }
  if (question.file_system == "ext4" && !question.failed_probe.empty()) {
    because.push_back(fmt::format(
        "the node cannot identify the file system at boot, because {}; rescue another member's "
        "disk, or an earlier snapshot of this one",
        question.failed_probe));
  }
  if (question.has_uninitialized_end) {
    because.emplace_back(
        "the disk is larger than its file system, and the node cannot read the new sectors at "
        "boot; a rescue initializes them");
  }
  if (!question.lack_of_space.empty()) because.push_back(question.lack_of_space);
  if (question.layout != nullptr && !question.layout->host.kind->checks_disk) {
    because.push_back(fmt::format(
        "the volume has the {} directory layout instead of Constellation's, so the node would "
        "not find its data at boot",
        question.layout->host.kind->name));
  }
  if (question.node_state != nullptr && question.node_state->stops_boot) {
    because.push_back(question.node_state->problems.front());
  }
  if (!question.unfinished_journal.empty()) {
    because.push_back(
        fmt::format("an apply was interrupted (journal {}): undo it or run apply again before you "
                    "boot the node",
                    question.unfinished_journal));
  }
}

}  // namespace

std::string_view Name(BootSafety::Answer answer) {
  return WordFor(answer, {"yes", "no", "not-judged"});
}

std::string_view Name(BootSafety::Basis basis) {
  return WordFor(basis, {"nothing", "header", "volume", "sealed-disk"});
}

BootSafety JudgeBoot(const BootQuestion& question) {
  const auto not_judged = [&](std::string reason) {
    return BootSafety{BootSafety::Answer::kNotJudged, question.basis, {std::move(reason)}};
  };
  if (!question.damage.empty()) return {BootSafety::Answer::kNo, question.basis, {question.damage}};
  if (question.header == nullptr) {
    return not_judged(
        "the disk is not encrypted, so it has no LUKS header for the node to check at boot");
  }
  const bool opened = question.basis == BootSafety::Basis::kVolume ||
                      question.basis == BootSafety::Basis::kClosedDisk;
  // Without a token only the inside tells whose disk it is; until then Constellation's rules count.
  const bool other = question.profile == disk::Profile::kLuks2 || opened;
  if (other && !LooksLikeConstellation(question)) {
    return not_judged(
        "etcd-rescue does not know how the node checks its disk at boot: neither the LUKS token "
        "nor the directory layout matches a distribution whose checks are known");
  }
  std::vector<std::string> objections = disk::NodeObjections(*question.header);
  if (opened) AddVolumeObjections(question, objections);
  if (!objections.empty()) return {BootSafety::Answer::kNo, question.basis, std::move(objections)};
  if (question.awaits_preparation)
    return not_judged("the disk is checked again after the rescue has prepared it");
  if (question.key_slot > 0) {
    return not_judged(fmt::format(
        "the secret opens key slot {}, but the node tries only key slot 0", question.key_slot));
  }
  return {BootSafety::Answer::kYes, question.basis, {}};
}

}  // namespace rescue::report
