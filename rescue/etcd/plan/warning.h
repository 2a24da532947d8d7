// A line that the operator has to read beside a plan.
#pragma once

#include "rescue/common/base/prose.h"

namespace rescue::etcd {

// An interface that has dealt with a subject in its own way leaves out the warnings about it.
struct Warning : Prose {
  enum class Subject {
    kOther,
    kOtherMembers,
    kBackupMayHelp,
    kForeignBackup,
    kLeftBehind,  // It is also among the losses.
    kNote,        // It needs no action.
  };

  using Prose::Prose;
  Warning(Prose prose, Subject about = Subject::kOther)  // NOLINT(google-explicit-constructor)
      : Prose(std::move(prose)), subject(about) {}

  Subject subject = Subject::kOther;
};

}  // namespace rescue::etcd

template <>
struct fmt::formatter<rescue::etcd::Warning> : formatter<rescue::Prose> {};
