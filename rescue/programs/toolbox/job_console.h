// The options that `run` and `serve` share. Private to this library.
#pragma once

#include "rescue/programs/shared/service.h"
#include "rescue/programs/toolbox/places.h"

namespace rescue::cli {

// Terminals that see the progress, too.
struct ConsoleWords {
  std::vector<std::string> consoles;
  bool appliance = false;

  void Declare(CLI::App& command) {
    command
        .add_option("--console", consoles,
                    "also write the progress to the terminal DEVICE; may be repeated")
        ->allow_extra_args(false)
        ->type_name("DEVICE");
    command.add_flag("--appliance", appliance,
                     "run in rescue image mode; allows powering off and rebooting the machine");
  }
  // `words` has the options of the secret.
  ServiceOptions With(const PlaceWords& words) const {
    return {consoles, appliance, SourcesFrom(words), words.request.live};
  }
};

}  // namespace rescue::cli
