"""The files of a data directory by kind, and the ways to damage one."""
import collections
import contextlib
import os
import re
from pathlib import Path

from harness.metadata_log import TOPIC as METADATA_TOPIC

NUMBER = re.compile(r"\b[0-9a-f]{16,}\b|\d+")


def kind_of(path):
    """For example TOPIC-N/N.index. The metadata log keeps its name, because other code reads it."""
    *folders, name = path.parts
    folders = [folder if folder.startswith(METADATA_TOPIC) else re.sub(r"^.+-\d+(?=$|\.)", "TOPIC-N", folder) for folder in folders]
    return NUMBER.sub("N", "/".join([*folders, name]))


def read_files(directory):
    """The content of each file, by its relative path. The node may be running."""
    files = {}
    for folder, _, names in os.walk(directory):
        for path in (Path(folder, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                files[path.relative_to(directory)] = path.read_bytes()
    return files


def kinds_in(directory):
    return set(map(kind_of, read_files(directory)))


def one_in_each_folder(paths, dice):
    """Often the oldest or the newest, because a log treats those differently."""
    folders = collections.defaultdict(list)
    for path in sorted(paths):
        folders[path.parent].append(path)
    return [dice.choice([found[0], found[-1], dice.choice(found)]) for found in folders.values()]


# Each damage takes a file's content and an older one, and returns the new content. None stands for no file.

def a_flipped_bit(content, older, dice):
    damaged = bytearray(content)
    if damaged:
        damaged[dice.randrange(len(damaged))] ^= 1 << dice.randrange(8)
    return bytes(damaged)


def an_emptied_file(content, older, dice):
    return b""


def a_deleted_file(content, older, dice):
    return None


def an_older_copy(content, older, dice):
    return older


DAMAGES = (a_flipped_bit, an_emptied_file, a_deleted_file, an_older_copy)


def put(directory, files):
    for path, content in files.items():
        if content is None:
            (directory / path).unlink()
        else:
            (directory / path).parent.mkdir(exist_ok=True)
            (directory / path).write_bytes(content)
