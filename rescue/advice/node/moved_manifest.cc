#include "rescue/advice/node/moved_manifest.h"

namespace rescue::node {

void NoticeMovedManifest(const FileView& root, std::string_view top, int process, Layout& layout) {
  const NodeKind& kind = *layout.kind;
  if (!IsStaticPod(kind)) return;
  const std::string folder = ParentPath(kind.manifest);
  const std::string folder_in_view = JoinPath(top, std::string_view(folder).substr(1));
  std::string start_note;
  std::string start;
  if (layout.is_manifest_moved) {
    layout.moved_manifest = "/" + layout.manifest.substr(top.empty() ? 0 : top.size() + 1);
    // The node's root may be a directory of this machine. Commands name the node's own paths.
    const std::string usual =
        fmt::format("{}/{}", kind.procedures.stopped_manifests, LastName(kind.manifest));
    if (layout.moved_manifest.ends_with(usual)) layout.moved_manifest = usual;
    const bool was_renamed = LastName(layout.manifest) != LastName(kind.manifest);
    start = fmt::format("mv {} {}", ShellWord(Printable(layout.moved_manifest, 400)),
                        ShellWord(was_renamed ? std::string(kind.manifest) : folder + "/"));
  } else if (layout.manifest.empty() && process != 0 && root.Stat(folder_in_view)) {
    start_note = fmt::format("move its manifest back to {}", ShellWord(folder + "/"));
  } else {
    return;
  }
  layout.is_manifest_moved = true;
  layout.supervision = {Fact::No(), Fact::No()};
  layout.kind = &WithStopAndStart(
      kind, process == 0 ? std::string(kind.procedures.stop) : fmt::format("kill {}", process),
      start_note, start);
}

}  // namespace rescue::node
