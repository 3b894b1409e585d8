"""The wheel and the npm package. Each carries the program, the manual and a thin module that calls `moldau run`."""
import json
import pathlib
import shutil

import python_tools
from console_workspace import workspace
from packager.programs import run
from packager.release import OLDEST_GLIBC, PACKAGING, ROOT, Release, put, write_tar

NODE_ARCHITECTURES = {"x86_64": "x64", "aarch64": "arm64"}


def build_wheel(release: Release, output: pathlib.Path) -> pathlib.Path:
    tag = "manylinux_{}_{}_{}".format(*OLDEST_GLIBC, release.machine.processor)
    run("env", f"MOLDAU_WHEEL_TREE={release.tree}", f"MOLDAU_WHEEL_PLATFORM={tag}", f"SOURCE_DATE_EPOCH={release.time}",
        python_tools.program("python"), "-m", "hatchling", "build", "--target=wheel", "--directory", output, cwd=ROOT)
    return output / f"moldau-{release.version}-py3-none-{tag}.whl"


def compile_node_module(into: pathlib.Path) -> None:
    """As CommonJS, which both `require` and `import` can load."""
    with workspace(PACKAGING / "npm" / "src", with_checkers=True) as folder:
        run("node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--types", "node", "--target", "es2022", "--module", "commonjs",
            "--declaration", "--outDir", into, "src/index.ts", cwd=folder)


def build_npm_package(release: Release, work: pathlib.Path, output: pathlib.Path) -> pathlib.Path:
    tree, cpu = work / "npm", NODE_ARCHITECTURES[release.machine.processor]
    compile_node_module(tree)
    # With `os` or `cpu`, npm would refuse to install a project's other packages too. So start() and the command check the machine.
    manifest = json.loads((PACKAGING / "npm" / "package.json").read_text()) | {"version": release.version, "config": {"cpu": cpu}}
    put(tree / "package.json", json.dumps(manifest, indent=2) + "\n")
    put(tree / "bin" / "moldau", release.program, 0o755)
    put(tree / "command.sh", (PACKAGING / "npm" / "command.sh").read_text().replace("@MACHINE@", release.machine.processor), 0o755)
    shutil.copytree(release.tree / "share/doc/moldau", tree, ignore=shutil.ignore_patterns("examples"), dirs_exist_ok=True)
    archive = output / f"moldau-{release.version}-npm-{cpu}.tgz"
    write_tar(archive, tree, release.time, top="package")
    return archive
