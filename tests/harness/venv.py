"""Python packages for the tests, installed once a machine: requirements.txt in a virtual environment, others in folders of their own."""
import importlib
import sys

from python_tools import pip_install, venv
from user_cache import install_once


def require(module):
    """Imports a package that requirements.txt names; the first call installs what is missing."""
    if module not in sys.modules and (site := str(site_packages())) not in sys.path:
        sys.path.insert(0, site)
    return importlib.import_module(module)


def site_packages():
    """The folder with the packages of requirements.txt."""
    return venv() / "lib" / f"python{sys.version_info.major}.{sys.version_info.minor}" / "site-packages"


def packages(requirements, name):
    """A folder with the packages that the file `requirements` names, each with its checksum, and no others."""
    return install_once(name, [requirements, sys.version], lambda folder: pip_install(
        venv(), "--no-deps", "--require-hashes", "-r", str(requirements), "--target", str(folder)))
