"""Hatchling's build hook: puts the program and the manual into the wheel.

`./dev package` names its portable program in MOLDAU_WHEEL_TREE, and the platform in MOLDAU_WHEEL_PLATFORM. Without them, as in
`pip install git+URL`, this builds the program for this machine.
"""
import os
import pathlib
import platform
import subprocess
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class AddProgram(BuildHookInterface):  # type: ignore[type-arg]  # the parameters differ between Hatchling's releases
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        root = pathlib.Path(self.root)
        if given := os.environ.get("MOLDAU_WHEEL_TREE"):
            tree, tag = pathlib.Path(given), os.environ["MOLDAU_WHEEL_PLATFORM"]
        else:
            tree, tag = root / "build" / "wheel", f"linux_{platform.machine()}"
            subprocess.run([root / "dev", "install", "--prefix", tree], check=True)
        build_data["force_include"][str(tree / "bin" / "moldau")] = "moldau/bin/moldau"
        for path in (tree / "share/doc/moldau").iterdir():
            if path.name not in ("examples", "LICENSE"):  # the wheel's metadata has the licence
                build_data["force_include"][str(path)] = f"moldau/{path.name}"
        build_data.update(pure_python=False, tag=f"py3-none-{tag}")
