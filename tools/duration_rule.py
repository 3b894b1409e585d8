"""Finds std::chrono durations that are constructed from a variable. Converting them to nanoseconds overflows for large values."""
import re

UNITS = r"(?:(?:nano|micro|milli)?seconds|minutes|hours|days|weeks|duration<(?!double|float)[^;(){}]*>)"
NAME_AND_ARGUMENT = r"(?: \w+)?(?:\(([^;]*?)\)|\{([^;]*?)\})"
QUALIFIED = re.compile(rf"\bchrono::{UNITS}{NAME_AND_ARGUMENT}")
BARE = re.compile(rf"(?<![\w.>:]){UNITS}{NAME_AND_ARGUMENT}")
USING = re.compile(r"\busing (namespace std::chrono;|std::chrono::)")
CONSTANT = re.compile(r"(?:[\s'()*/+<.-]|\d[\w']*+|k[A-Z]\w*+)*+")
PARAMETERS = re.compile(r"\s*(const )?[\w:]+(<.*>)?[&*]? \w+\s*(,.*)?", re.DOTALL)  # of a function that returns a duration
# cli/times.cc prints dates and never converts to nanoseconds.
EXEMPT = re.compile(r"^(base/time\.h$|cli/times\.cc$|sim/|io/posix/)|_(test|fuzz|bench)\.cc$|/testdata/|/test_\w+\.h$")


def check_durations(name: str, text: str) -> list[str]:
    """`name` is the file's path below src/."""
    if EXEMPT.search(name):
        return []
    code = re.sub(r"//.*", "", text)
    findings = []
    for match in [*QUALIFIED.finditer(code), *(BARE.finditer(code) if USING.search(code) else ())]:
        argument = match[1] or match[2] or ""
        if not CONSTANT.fullmatch(argument) and not PARAMETERS.fullmatch(argument):
            line = code.count("\n", 0, match.start()) + 1
            findings.append(f"src/{name}:{line}: a std::chrono duration is made from a variable; use from_ms() or from_seconds()")
    return findings
