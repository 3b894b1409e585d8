"""Programs from conda-forge, each installed once."""
import shutil
import unittest

from user_cache import install_once

from .processes import run


def installed(program, package):
    def install(folder):
        if not shutil.which("micromamba"):
            raise unittest.SkipTest(f"needs micromamba to install {package}, which Debian 12 lacks")
        run(["micromamba", "create", "-y", "-p", folder / "env", "--override-channels", "-c", "conda-forge", package], within=900, check=True)
    return install_once(program, [package], install) / "env/bin" / program
