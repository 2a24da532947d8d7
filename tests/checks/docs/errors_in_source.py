"""Finds the codes of all errors and findings in the program's source, for pages_test.py."""
import glob
import os
import re
from collections.abc import Iterator

STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|(?<!\w)'(?:[^'\\\n]|\\.)'|""" + STRING, re.DOTALL)
CODE = r'"([a-z][a-z0-9-]*)"'
# Codes that are in tables, or are put together. Each pattern must match at least once.
TABLES = [
    ("rescue/common/base/base.cc", r"\{E[A-Z]+, " + CODE),
    ("rescue/common/base/base.cc", r"return " + CODE),
    ("rescue/advice/causes/may_rejoin.cc", r"\{" + CODE + r", facts\.site"),
    ("rescue/unlock/disk/header.cc", r"push_back\(\s*\{" + CODE),
    ("rescue/unlock/disk/header_check.cc", r"push_back\(\s*\{" + CODE),
    ("rescue/unlock/disk/key_holders.cc", r'\{"[\w-]+",\s+' + CODE),
    ("rescue/unlock/disk/refusals.h", r"\n    \{" + CODE),
    ("rescue/etcd/inspect/diagnosis.cc", r"\{\s*" + CODE + r",\s+k[A-Z]"),
    ("rescue/etcd/inspect/diagnosis.cc", r'"((?:alarm|log)-[a-z-]+)"'),
    ("rescue/etcd/plan/loss.cc", r"return " + CODE),
    ("rescue/repair/rpc/message.cc", r"\bBad\([^,]+,[^,]+,\s+" + CODE),
    ("rescue/unlock/secret/tpm_seal.cc", r'"(tpm-pcr-\{\})"'),
    ("rescue/live/initialize/initialize.cc", r"\{DirectoryState::\w+,\s+" + CODE),
]


def read_sources(repository: str) -> dict[str, str]:
    """Returns the program's files without comments, and with only those strings that could be codes."""
    def simplified(token: re.Match[str]) -> str:
        return token[0] if re.fullmatch(r'"[\w-]*(\{\})?"', token[0]) else "" if token[0].startswith("/") else '"?"'

    sources = {}
    for name in (name for top in ("rescue", "tui") for name in glob.glob(top + "/**/*", root_dir=repository, recursive=True)):
        if re.search(r"(?<!_test)(?<!_testing)\.(cc|h)$", name):
            with open(os.path.join(repository, name), encoding="utf-8") as file:
                sources[name] = TOKEN.sub(simplified, file.read())
    return sources


def arguments(text: str, start: int) -> list[str]:
    """Splits the list that begins at `start` and ends at the first unmatched bracket."""
    found, depth = [""], 0
    for character in text[start:start + 2000]:
        depth += (character in "([{") - (character in ")]}")
        if depth < 0 or (depth == 0 and character == ";"):
            break
        if character == "," and depth == 0:
            found.append("")
        else:
            found[-1] += character
    return found


def functions_with_code(text: str) -> Iterator[tuple[str, int]]:
    """Yields the functions and lambdas that have a string parameter `code`, with its position."""
    for match in re.finditer(r"(\w+)(?: = \[[^]]*\])?\(([^()]*?)(?:string|string_view)&? code\b", text):
        yield match[1], match[2].count(",")


def code_expressions(text: str, functions: set[tuple[str, int]]) -> Iterator[str]:
    for match in re.finditer(r"ErrorKind::k\w+,", text):
        yield arguments(text, match.end())[0]
    for name, position in functions:
        for match in re.finditer(rf"\b{name}\(", text) if name in text else ():
            yield from arguments(text, match.end())[position:position + 1]
    yield from re.findall(r"\bcode = (" + STRING + ")", text)


def find_codes(repository: str) -> dict[str, str]:
    """Returns each code with a file that reports it. A number in a code is written as N."""
    sources = read_sources(repository)
    # The codes of causes are not errors; troubleshooting.md lists them.
    sources = {name: text for name, text in sources.items() if not re.match("rescue/advice/causes/(?!may_)", name)}
    headers = "".join(text for name, text in sources.items() if name.endswith(".h"))
    shared_functions = set(functions_with_code(headers))
    constant = r"\b(k\w+)(?:\[\])? =\s+" + CODE
    shared_constants = dict(re.findall(constant, headers))
    codes: dict[str, str] = {}
    for name, text in sources.items():
        constants = shared_constants | dict(re.findall(constant, text))
        for expression in code_expressions(text, shared_functions | set(functions_with_code(text))):
            named = [constants[word] for word in re.findall(r"\bk[A-Z]\w*", expression) if word in constants]
            # A literal in parentheses is the argument of another call.
            codes |= dict.fromkeys([*re.findall(r"(?<!\()" + CODE, expression), *named], name)
    for name, pattern in TABLES:
        found = re.findall(pattern, sources[name])
        if not found:
            raise LookupError(f"{name} no longer matches {pattern}: update TABLES")
        codes |= {code.replace("{}", "N"): name for code in found}
    return codes
