"""Keeps the classes of src/ small."""
import collections
import re
from collections.abc import Mapping

MAX_METHODS = 40
# These numbers can only shrink.
LARGER_CLASSES = {"metadata/ClusterImage": 46, "raft/Quorum": 41, "sim/SimFileSystem": 45}
METHOD = re.compile(r"^(?=\w)(?:[^(=;\n]*[ *&])?((?:[A-Z]\w*::)+)~?\w+\(", re.MULTILINE)
CLASS = re.compile(r"^class (\w+)[^;{]*\{$(.*?)^\};", re.MULTILINE | re.DOTALL)
FRIEND = re.compile(r"^  friend (?:class|struct) (\w+);", re.MULTILINE)


def check_class_sizes(sources: Mapping[str, str]) -> list[str]:
    """Counts the methods that are defined outside their class, and those of its friends. The keys are paths below src/."""
    own = collections.Counter(f"{path.rpartition('/')[0]}/{owner[:-2]}" for path, text in sources.items() if path.endswith(".cc")
                              for owner in METHOD.findall(text))
    counts = own.copy()
    for path, text in sources.items():
        folder, top = path.rpartition("/")[0], path.partition("/")[0]
        for name, body in CLASS.findall(text):
            for friend in FRIEND.findall(body):
                counts[f"{folder}/{name}"] += sum(count for other, count in own.items()
                                                  if other.startswith(f"{top}/") and other.endswith(f"/{friend}"))
    return [f"src/{name}: {count} methods with those of its friends, at most {limit}: split the class"
            for name, count in counts.items() if count > (limit := LARGER_CLASSES.get(name, MAX_METHODS))]
