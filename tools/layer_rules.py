"""Holds the includes of src/ to layers.txt."""
import dataclasses
import graphlib
import re
from collections.abc import Iterator, Mapping

INCLUDE = re.compile(r'^\s*#\s*include\s+(?:"(?!absl/)([^"]+)"|(<[^>]+>))')
TEST_CODE = re.compile(r"_(test|fuzz|bench)\.cc$|/testdata/")
IMPURE = re.compile(r"<(thread|mutex|atomic|shared_mutex|condition_variable|filesystem|random|chrono|fstream|"
                    r"unistd\.h|fcntl\.h|sys/.*|pthread\.h|time\.h|ctime)>")
PURE_EXCEPTION = ("base/time.h", "<chrono>")  # types only: no clock is read
HIDDEN = re.compile(r"<(fmt/.*|gtest/.*)>")
OWNERS = {"<boost/asio": "io/posix", "<boost/beast": "http", "<boost/json": "base/json"}
# Their subfolders only sort files: the routes name each handler, and the schema compiler writes the messages.
UNDIVIDED = ("api", "protocol")
# Commands and the console leave their requests to src/operations, except to fetch records and to show the protocol.
OWN_REQUESTS = ("console/api/records/record_search.h", "cli/protocol_command.cc")


@dataclasses.dataclass
class Layers:
    uses: dict[str, list[str]]
    pure: set[str]


def read_layers(text: str) -> Layers:
    layers = Layers({}, set())
    for line in text.splitlines():
        if line and not line.startswith("#"):
            head, _, pure = line.partition("pure:")
            top, *uses = head.split()
            layers.uses[top] = uses[1:]
            layers.pure |= {top if name == "." else f"{top}/{name}" for name in pure.split()}
    return layers


def top_of(path: str) -> str:
    return path.partition("/")[0]


def folder_of(path: str) -> str:
    return top_of(path) if top_of(path) in UNDIVIDED else path.rpartition("/")[0]


def own_include_faults(layers: Layers, path: str, header: str) -> Iterator[str]:
    if top_of(header) not in (top_of(path), *layers.uses[top_of(path)]):
        yield f"{top_of(path)} may not include from {top_of(header)} ({header})"
    if top_of(path) in ("cli", "console") and header.startswith("protocol/messages/") and path not in OWN_REQUESTS:
        yield f"{header}: build the request in src/operations, for both the commands and the console"
    if folder_of(path) in layers.pure and folder_of(header) not in layers.pure:
        yield f"{folder_of(path)} is pure and may not include {header}"


def system_include_faults(layers: Layers, path: str, header: str) -> Iterator[str]:
    folder = folder_of(path)
    if folder in layers.pure and IMPURE.match(header) and (path, header) != PURE_EXCEPTION:
        yield f"{folder} is pure and may not include {header}"
    for library, owner in OWNERS.items():
        if header.startswith(library) and folder != owner:
            yield f"{header}: only {owner} includes that library"
    if path.endswith(".h") and HIDDEN.match(header) and folder != "io/posix":
        yield f"{header} in a header; keep it in the .cc file"


def check_layers(text: str, sources: Mapping[str, str]) -> list[str]:
    """The keys of `sources` are paths below src/."""
    layers = read_layers(text)
    order = list(layers.uses)
    findings = [f"layers.txt: {top} uses {used}, which is not above it" for index, top in enumerate(order)
                for used in layers.uses[top] if used not in order[:index]]
    graph: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
    for path, source in sources.items():
        if top_of(path) not in layers.uses:
            findings.append(f"src/{path}: its folder is not in layers.txt")
            continue
        for number, line in enumerate([] if TEST_CODE.search(path) else source.splitlines(), 1):
            if not (match := INCLUDE.match(line)):
                continue
            own, system = match.groups()
            faults = own_include_faults(layers, path, own) if own else system_include_faults(layers, path, system)
            findings += [f"src/{path}:{number}: {fault}" for fault in faults]
            if own and folder_of(own) != folder_of(path):
                graph.add(folder_of(path), folder_of(own))
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        findings.append(f"src: folders depend on each other: {' <- '.join(error.args[1])}")
    return findings
