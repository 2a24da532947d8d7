// The hints of errors in the rescue image.
//
// An error's own hint is written for the command line. The image has no shell, so every error code
// has a row in image_hints.cc with a step that is possible in the image or in the cloud.
// tests/checks/docs/image_hints_test.py checks the rows against the errors in the source.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::report {

// Returns the error with such a hint. Without its options, which only jobs have, the hint still
// names a step.
Error ForRescueImage(Error error);

}  // namespace rescue::report
