#include "rescue/repair/pipeline/source.h"

namespace rescue::session {

Source Source::ReadFrom(const datadir::Target& member) const {
  Source open = *this;
  open.member_ = &member;
  return open;
}

void Source::SetName(std::string name) {
  backup_.from = std::move(name);
  SetMerge(merges());
}

void Source::SetMerge(bool merges) {
  kind_ = merges ? Kind::kMerge : name().empty() ? Kind::kOwnData : Kind::kRestore;
}

std::string_view Name(Source::Kind kind) {
  return WordFor(kind, {"own-data", "restore", "base", "merge"});
}

Status CheckAllowedWithoutPin(Source::Kind kind) {
  // There is no default, so that a new kind does not compile until it is decided here.
  switch (kind) {
    case Source::Kind::kOwnData:
      return {};
    case Source::Kind::kRestore:
    case Source::Kind::kBase:
    case Source::Kind::kMerge:
      break;
  }
  return Fail(
      ErrorKind::kRefused, kOwnDataOnly,
      "refusing to use a backup or another disk with a secret that was sealed to the TPM without a "
      "PIN: anyone who can submit rescue jobs to this machine could supply that data",
      "provide the master secret directly, or seal it with a PIN");
}

}  // namespace rescue::session
