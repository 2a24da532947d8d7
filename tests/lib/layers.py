"""Checks that each library includes only the headers of libraries that it depends on, and that no dependency is circular.

The linker finds the same faults, but not when several libraries are compiled as one file (RESCUE_BATCH).
Prints one line for each fault; exits with 0 if there is none.
"""

import graphlib
import pathlib
import re
import sys

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
DECLARATION = re.compile(r"rescue_library\((\w+)([^)]*)\)")
INCLUDED_FOLDER = re.compile(r'^#include "((?:rescue|tui)[^"]*)/[^"/]*\.h"', re.MULTILINE)


def read_libraries():
    """Returns {folder: name} and {name: the libraries after DEPENDS}."""
    names, dependencies = {}, {}
    for path in [*REPOSITORY.glob("rescue/**/CMakeLists.txt"), REPOSITORY / "tui/CMakeLists.txt"]:
        if declaration := DECLARATION.search(path.read_text()):
            name, arguments = declaration.groups()
            names[path.parent] = name
            dependencies[name] = set(re.findall(r"\blib_(\w+)", arguments.partition("TEST_DEPENDS")[0]))
    return names, dependencies


def main():
    names, dependencies = read_libraries()
    usable = {}
    # This raises CycleError, which names the libraries of the cycle.
    for name in graphlib.TopologicalSorter(dependencies).static_order():
        usable[name] = {name}.union(*(usable[other] for other in dependencies[name]))
    faults = []
    for folder, name in names.items():
        for path in [*folder.glob("*.cc"), *folder.glob("*.h")]:
            if path.stem.endswith(("_test", "_testing")):
                continue
            used = {names.get(REPOSITORY / included, name) for included in INCLUDED_FOLDER.findall(path.read_text())}
            faults += [f"{path.relative_to(REPOSITORY)}: lib_{name} does not depend on lib_{other}" for other in used - usable[name]]
    for fault in sorted(faults):
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
