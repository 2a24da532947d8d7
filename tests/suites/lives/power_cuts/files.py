"""Every content that etcd's files have had, from a trace of its system calls.

A "disk" is the state of a data directory at one moment: {path: (length, {block number: content})}.
"""

import dataclasses

from etcdlab import check
from etcdlab.folder import without_trailing_zeros

BLOCK = 4096
ZEROS = bytes(BLOCK)
BEFORE = float("-inf")  # the time of everything that precedes the trace
TRACED_CALLS = "openat,close,lseek,write,pwrite64,ftruncate,fallocate,renameat,renameat2,unlinkat"
# With -D, etcd stays the child of its supervisor.
TRACER = f"strace -D -f --seccomp-bpf -qq -ttt -xx -s 8000000 -e signal=none -e trace={TRACED_CALLS}"


class File:
    def __init__(self):
        self.blocks = {}  # for each block number, a list of (time, content)
        self.lengths = [(BEFORE, 0)]

    @property
    def length(self):
        return self.lengths[-1][1]

    def block(self, number):
        return self.blocks[number][-1][1] if number in self.blocks else ZEROS

    def write(self, when, offset, data):
        end = offset + len(data)
        for number in range(offset // BLOCK, (end + BLOCK - 1) // BLOCK):
            start, old = number * BLOCK, self.block(number)
            first, last = max(offset, start), min(end, start + BLOCK)
            new = old[:first - start] + data[first - offset:last - offset] + old[last - start:]
            if new != old:
                self.blocks.setdefault(number, []).append((when, new))
        self.extend(when, end)

    def extend(self, when, length):
        if length > self.length:
            self.lengths.append((when, length))

    def resize(self, when, length):
        for number in [number for number in self.blocks if (number + 1) * BLOCK > length]:
            start = max(length, number * BLOCK)
            self.write(when, start, bytes((number + 1) * BLOCK - start))
        self.lengths.append((when, length))

    def final_state(self):
        blocks = {number: self.block(number) for number in self.blocks}
        return self.length, {number: block for number, block in blocks.items() if block != ZEROS}


@dataclasses.dataclass
class NameChange:
    when: float
    old: str | None  # None: the file is created
    new: str | None  # None: the file is deleted
    file: File


def read_files(directory):
    files = {}
    for path in sorted(directory.rglob("*")):
        if path.is_file():
            file = files[str(path.relative_to(directory))] = File()
            content = path.read_bytes()
            file.write(BEFORE, 0, without_trailing_zeros(content))
            file.extend(BEFORE, len(content))
    return files


def read_disk(directory):
    return {name: file.final_state() for name, file in read_files(directory).items()}


def write_disk(disk, directory):
    for part in ("", "member", "member/snap", "member/wal"):
        (directory / part).mkdir(mode=0o700, exist_ok=True)
    for name, (length, blocks) in disk.items():
        with open(directory / name, "wb") as file:
            for number in sorted(blocks):
                file.seek(number * BLOCK)
                file.write(blocks[number])
            file.truncate(length)


def _system_calls(trace):
    """Yields (time, name, arguments, result) as each successful call ends; close, as it begins."""
    unfinished = {}
    with trace.open() as lines:
        for line in lines:
            thread, when, text = line.rstrip().split(None, 2)
            if text.endswith(" <unfinished ...>"):
                if text.startswith("close("):
                    yield float(when), "close", [text.removeprefix("close(").split()[0]], 0
                else:
                    unfinished[thread] = text.removesuffix(" <unfinished ...>")
                continue
            if text.startswith("<..."):
                text = unfinished.pop(thread, "") + text.split("resumed>", 1)[1]
            call, _, result = text.rpartition(" = ")
            if result.isdigit() and "(" in call:
                name, _, arguments = call.rstrip()[:-1].partition("(")
                yield float(when), name, arguments.split(", "), int(result)


def _decode(argument):
    return bytes.fromhex(argument.strip('"').replace("\\x", ""))


class TraceReader:
    """Applies the system calls to `files`. `data_dir` is the path under which etcd knows them."""

    def __init__(self, files, data_dir):
        self.files, self.prefix = files, data_dir + "/"
        self.names = [NameChange(BEFORE, None, name, file) for name, file in files.items()]
        self._opened, self._offsets = {}, {}

    def read(self, trace, directory):
        """Returns the name changes. The result must be what `directory` holds now."""
        for when, call, arguments, result in _system_calls(trace):
            if call in ("openat", "renameat", "renameat2", "unlinkat"):
                self._follow_name(when, call, arguments, result)
            elif arguments[0] in self._opened:
                self._follow_content(when, call, arguments, result)
        for name, state in read_disk(directory).items():
            check(self.files[name].final_state() == state,
                  f"the test itself: the trace does not reproduce {name}")
        return self.names

    def _relative(self, argument):
        path = _decode(argument).decode()
        return path.removeprefix(self.prefix) if path.startswith(self.prefix) else None

    def _follow_name(self, when, call, arguments, result):
        name = self._relative(arguments[1])
        if name is None:
            return
        if call == "unlinkat":
            self.names.append(NameChange(when, name, None, self.files.pop(name)))
        elif call != "openat":
            new = self._relative(arguments[3])
            self.files[new] = self.files.pop(name)
            self.names.append(NameChange(when, name, new, self.files[new]))
        elif name in self.files or "O_CREAT" in arguments[2]:
            if name not in self.files:
                self.files[name] = File()
                self.names.append(NameChange(when, None, name, self.files[name]))
            self._opened[str(result)], self._offsets[str(result)] = self.files[name], 0
            if "O_TRUNC" in arguments[2]:
                self.files[name].resize(when, 0)

    def _follow_content(self, when, call, arguments, result):
        descriptor = arguments[0]
        file = self._opened[descriptor]
        if call == "close":
            del self._opened[descriptor]
        elif call == "lseek":
            self._offsets[descriptor] = result
        elif call == "write":
            file.write(when, self._offsets[descriptor], _decode(arguments[1])[:result])
            self._offsets[descriptor] += result
        elif call == "pwrite64":
            file.write(when, int(arguments[3]), _decode(arguments[1])[:result])
        elif call == "ftruncate":
            file.resize(when, int(arguments[1]))
        elif call == "fallocate" and arguments[1] == "0":
            file.extend(when, int(arguments[2]) + int(arguments[3]))
