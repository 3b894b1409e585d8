"""The cache directory that all checkouts of a user share: $MOLDAU_CACHE, or ~/.cache/moldau."""
import contextlib
import fcntl
import hashlib
import os
import pathlib
import shutil
from collections.abc import Callable, Iterable, Iterator

CACHE = pathlib.Path(os.environ.get("MOLDAU_CACHE") or pathlib.Path.home() / ".cache" / "moldau").resolve()


@contextlib.contextmanager
def locked(name: str) -> Iterator[None]:
    """Waits until no other process holds the lock of this name."""
    folder = CACHE / "locks"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / name, "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def digest(inputs: Iterable[pathlib.Path | str]) -> str:
    """A hash of the strings and of the files' contents. It does not depend on where the files are."""
    whole = hashlib.sha256()
    for item in inputs:
        whole.update(hashlib.sha256(item.encode() if isinstance(item, str) else item.read_bytes()).digest())
    return whole.hexdigest()[:16]


def install_once(name: str, inputs: Iterable[pathlib.Path | str], install: Callable[[pathlib.Path], object]) -> pathlib.Path:
    """Returns the folder that `install` has filled for these inputs. One process installs; the others wait for it."""
    folder = CACHE / f"{name}-{digest(inputs)}"
    marker = folder / ".installed"
    if marker.exists():
        return folder
    with locked(folder.name):
        if not marker.exists():
            shutil.rmtree(folder, ignore_errors=True)  # left by an interrupted installation
            folder.mkdir()
            install(folder)
            marker.touch()
    return folder
