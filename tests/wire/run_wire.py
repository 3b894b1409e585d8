#!/usr/bin/env python3
"""Raw-protocol cases: run_wire.py [OPTION...] [NAME...] runs pytest on this folder. See tests/README.md."""
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from harness.launch import run_cases  # noqa: E402

if __name__ == "__main__":
    run_cases(HERE)
