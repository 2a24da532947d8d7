// Read-only views of a whole node, in which symbolic links are followed.
#pragma once

#include "rescue/common/base/real_file_system.h"

namespace rescue {

// The machine's root, with links followed as the kernel does: /var/lib/etcd may be one to another
// disk. What was looked at once is remembered: take a new one to look again.
std::unique_ptr<FileView> MachineFiles();
// Returns the same view for another root, such as /proc/PID/root. Absolute links begin at that root.
std::unique_ptr<FileView> FilesBelowRoot(const std::string& root);
// Installs the test that MachineFiles applies to each name on a path before it touches that name. A
// name that fails it gives ETIMEDOUT. Call this before any thread starts.
void SetPathGuard(bool (*may_touch)(const std::string& path));
// The same as MachineFiles for a node's volume, which must outlive it: an absolute link begins at its root.
std::unique_ptr<FileView> VolumeFiles(const RealFileSystem& volume);

}  // namespace rescue
