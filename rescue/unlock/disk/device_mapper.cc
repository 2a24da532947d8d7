#include "rescue/unlock/disk/device_mapper.h"

#include <libdevmapper.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cstdarg>
#include <mutex>
#include <sstream>

#include "rescue/common/base/holders.h"
#include "rescue/unlock/disk/crypt.h"

namespace rescue::disk {
namespace {

constexpr std::uint64_t kSmallChunk = 4 * kKiB;  // the size of ext4's and dm-integrity's writes
constexpr std::uint64_t kLargeChunk = 2 * kMiB;

// What libdevmapper complained about last; it would print to standard error otherwise.
thread_local std::string device_mapper_complaint;

extern "C" void RememberComplaint(int level, const char* /*file*/, int /*line*/,
                                  int /*errno_class*/, const char* format, ...) {
  // The level's low bits; 4 is a warning (libdevmapper.h leaves them to lib/log/log.h).
  if ((level & 7) > 4) return;
  char text[512];
  va_list arguments;
  va_start(arguments, format);
  // clang-tidy 14 does not know va_start in this position.
  // NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized)
  (void)std::vsnprintf(text, sizeof(text), format, arguments);
  va_end(arguments);
  device_mapper_complaint = text;
}

// libdevmapper is for one thread at a time. A task keeps the others out.
struct EndTask {
  std::unique_lock<std::mutex> lock;
  void operator()(dm_task* task) const { dm_task_destroy(task); }
};
using Task = std::unique_ptr<dm_task, EndTask>;

Result<Task> NewTask(int type, const char* name) {
  static std::mutex mutex;
  std::unique_lock lock(mutex);
  dm_log_with_errno_init(RememberComplaint);
  device_mapper_complaint.clear();
  Task task(dm_task_create(type), EndTask{std::move(lock)});
  const bool ready = task && (name == nullptr || dm_task_set_name(task.get(), name) == 1) &&
                     // Tables of dm-crypt may hold keys: buffers are wiped when the task goes.
                     dm_task_secure_data(task.get()) == 1;
  if (ready) return task;
  return Fail(ErrorKind::kOther, "device-mapper",
              fmt::format("cannot prepare a device-mapper request: {}", device_mapper_complaint));
}

std::unexpected<Error> Failed(std::string_view operation, const std::string& name) {
  return Fail(ErrorKind::kOther, "device-mapper",
              fmt::format("cannot {} device-mapper device {}: {}", operation, name,
                          device_mapper_complaint.empty() ? "the kernel rejected the request"
                                                          : device_mapper_complaint));
}

// Runs a task that creates or removes a node, and waits until the node is there or gone.
bool RunAndWait(dm_task* task) {
  std::uint32_t cookie = 0;
  // Nobody else shall look at our devices while we use them: no probing, no links, no
  // auto-assembly.
  constexpr std::uint16_t kHandsOff = DM_UDEV_DISABLE_SUBSYSTEM_RULES_FLAG |
                                      DM_UDEV_DISABLE_DISK_RULES_FLAG |
                                      DM_UDEV_DISABLE_OTHER_RULES_FLAG;
  if (dm_task_set_cookie(task, &cookie, kHandsOff) != 1) return false;
  const bool done = dm_task_run(task) == 1;
  return (dm_udev_wait(cookie) == 1) && done;
}

// "cipher KEY iv_offset ...": the key is the second word.
std::string WithoutKey(const char* words) {
  const char* key = std::strchr(words, ' ');
  if (key == nullptr) return words;
  ++key;
  const std::size_t length = std::strcspn(key, " ");
  // ":96:logon:..." names a key in the kernel's keyring and is no secret.
  if (*key == ':') return words;
  std::string text(words, key);
  text += fmt::format("key:{}", length / 2);
  return text + (key + length);
}

Result<Mapping> Read(int type, const std::string& name) {
  ASSIGN_OR_RETURN(const Task task, NewTask(type, name.c_str()));
  dm_info info{};
  if (dm_task_run(task.get()) != 1 || dm_task_get_info(task.get(), &info) != 1) {
    return Failed("read", name);
  }
  if (info.exists == 0) return Failed("find", name);
  Mapping mapping;
  mapping.device = ::makedev(info.major, info.minor);
  mapping.read_only = info.read_only != 0;
  void* next = nullptr;
  do {
    MappingLine line;
    char* target = nullptr;
    char* words = nullptr;
    next = dm_get_next_target(task.get(), next, &line.start, &line.length, &target, &words);
    if (target == nullptr) continue;
    line.target = target;
    if (words != nullptr) line.words = line.target == "crypt" ? WithoutKey(words) : words;
    mapping.lines.push_back(std::move(line));
  } while (next != nullptr);
  return mapping;
}

// The store is sparse and takes only what is written. What is written is journals being replayed
// (dm-integrity: at most 64 MiB of data and as much bookkeeping; ext4: 128 MiB and more on large
// disks) and, in a rehearsal, the edits.
constexpr std::uint64_t kMaxStore = 2 * kGiB;
constexpr std::uint64_t kMinStore = 16 * kMiB;

Result<LoopDevice> MakeStore(std::uint64_t size) {
  const UniqueFd file(::memfd_create("view-store", MFD_CLOEXEC));
  if (!file || ::ftruncate(file.get(), static_cast<off_t>(size)) != 0) {
    return FailErrno("create", "the in-memory store of the copy-on-write overlay", errno);
  }
  return LoopDevice::Attach(file.get(), /*read_only=*/false,
                            "the store of the copy-on-write overlay");
}

}  // namespace

Status CheckDeviceMapper() {
  const auto task = NewTask(DM_DEVICE_VERSION, nullptr);
  if (task && dm_task_run(task->get()) == 1) return {};
  return Fail(
      ErrorKind::kRefused, "no-device-mapper",
      fmt::format("cannot access the kernel's device-mapper: {}", device_mapper_complaint),
      "run `modprobe dm-mod`, and run this command as root; if device-mapper is unavailable, "
      "as in most containers, attach the disk to another machine or boot the rescue image");
}

Result<std::string> CreateMapping(const std::string& name, const std::vector<MappingLine>& table) {
  ASSIGN_OR_RETURN(const Task task, NewTask(DM_DEVICE_CREATE, name.c_str()));
  const bool ready = std::ranges::all_of(table, [&](const MappingLine& line) {
    return dm_task_add_target(task.get(), line.start, line.length, line.target.c_str(),
                              line.words.c_str()) == 1;
  });
  if (!ready || dm_task_set_add_node(task.get(), DM_ADD_NODE_ON_CREATE) != 1 ||
      !RunAndWait(task.get())) {
    Error error = Failed("create", name).error();
    error.hint = fmt::format("check that the kernel has the device-mapper target \"{}\"",
                             table.front().target);
    return Fail(std::move(error));
  }
  return MappingPath(name);
}

Status RemoveMapping(const std::string& name) {
  ASSIGN_OR_RETURN(const Task task, NewTask(DM_DEVICE_REMOVE, name.c_str()));
  // Something that probes new devices may hold it for a moment: libdevmapper tries for five
  // seconds.
  if (dm_task_retry_remove(task.get()) != 1 || !RunAndWait(task.get())) {
    return Failed("remove", name);
  }
  return {};
}

Result<Mapping> ReadTable(const std::string& name) { return Read(DM_DEVICE_TABLE, name); }

Result<Mapping> ReadStatus(const std::string& name) { return Read(DM_DEVICE_STATUS, name); }

Result<std::vector<std::string>> ListMappings() {
  ASSIGN_OR_RETURN(const Task task, NewTask(DM_DEVICE_LIST, nullptr));
  if (dm_task_run(task.get()) != 1) return Failed("list", "(all)");
  std::vector<std::string> found;
  const dm_names* names = dm_task_get_names(task.get());
  if (names == nullptr || names->dev == 0) return found;
  // The kernel's answer: records chained by offsets, the last one with 0.
  while (true) {
    found.emplace_back(names->name);
    if (names->next == 0) return found;
    names = reinterpret_cast<const dm_names*>(reinterpret_cast<const char*>(names) + names->next);
  }
}

std::string MappingPath(const std::string& name) { return fmt::format("{}/{}", dm_dir(), name); }

Result<std::vector<ViewPart>> MakeViewParts(std::uint64_t size, std::uint64_t sequential_bytes) {
  ASSIGN_OR_RETURN(const std::uint64_t available, AvailableMemory());
  // All chunks of the origin fit in its size and a little bookkeeping.
  const std::uint64_t wanted = std::min(kMaxStore, size + size / 64 + kMinStore);
  const std::uint64_t room = std::min(wanted, available / 2) / kMiB * kMiB;
  if (room < kMinStore) {
    return Fail(ErrorKind::kRefused, "not-enough-memory",
                fmt::format("cannot create a copy-on-write overlay of the disk: {} of memory is "
                            "available, but at least {} is needed",
                            FormatSize(available), FormatSize(2 * kMinStore)),
                "restart this machine with more memory");
  }
  const std::uint64_t head = (sequential_bytes + kLargeChunk - 1) / kLargeChunk * kLargeChunk;
  std::vector<ViewPart> parts;
  if (head > 0 && head < size && head + kMinStore <= room) {
    ASSIGN_OR_RETURN(LoopDevice store, MakeStore(head));
    parts.push_back({head, kLargeChunk, std::move(store)});
    size -= head;
  }
  ASSIGN_OR_RETURN(LoopDevice store, MakeStore(room));
  parts.push_back({size, kSmallChunk, std::move(store)});
  return parts;
}

Result<std::string> CreateView(const std::string& name, dev_t origin,
                               std::span<const ViewPart> parts) {
  // The kernel opens the origin read-only; N: the store is not kept over a removal. A snapshot target
  // passes on the sector numbers of the whole mapping, so each line shows its own part of the origin.
  std::vector<MappingLine> table;
  std::uint64_t start = 0;
  for (const ViewPart& part : parts) {
    table.push_back(
        {start / kSector, part.size / kSector, "snapshot",
         fmt::format("{} {} N {}", host::DeviceWord(origin), host::DeviceWord(part.store.device()),
                     part.chunk_size / kSector)});
    start += part.size;
  }
  return CreateMapping(name, table);
}

Result<std::uint64_t> UsageOf(const std::string& view) {
  ASSIGN_OR_RETURN(const Mapping status, ReadStatus(view));
  // "used/total metadata" in sectors, or a word like "Invalid" (Linux, drivers/md/dm-snap.c,
  // snapshot_status).
  std::uint64_t sum = 0;
  const bool is_valid = std::ranges::all_of(status.lines, [&](const MappingLine& line) {
    std::uint64_t used = 0;
    std::uint64_t total = 0;
    char slash = 0;
    std::istringstream(line.words) >> used >> slash >> total;
    sum += used;
    return slash == '/' && used <= total;
  });
  if (is_valid && !status.lines.empty()) return sum * kSector;
  return Fail(ErrorKind::kRefused, "view-full",
              "cannot read the disk: its in-memory copy-on-write overlay is full",
              "restart this machine with more memory; the disk itself is unchanged");
}

}  // namespace rescue::disk
