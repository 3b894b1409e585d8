#!/usr/bin/env python3
"""Runs the simulation with each planted bug (src/base/planted_bug.h) until it is found.

planted_bugs.py [SEEDS=n] [FROM=s] [SIM=path] [B01 ...]: prints one line a bug: by which invariant, after how many seeds.
Exits with 1 if one wasn't found within SEEDS (2,000), or if its seed also fails without it. Two bugs are hunted at a time.
"""
import concurrent.futures
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
HEADER = ROOT / "src/base/planted_bug.h"


def bugs():
    """[(number, name, world)] as the header lists them; the world is arguments for the run, or empty."""
    found = re.findall(r"^\s*k(\w+) = (\d+),(?:\s*// B\d+ ((?:WORLD|WITH)=.+))?", HEADER.read_text(), re.M)
    return [(int(n), name, world) for name, n, world in found if int(n)]


def hunt(sim, number, world, first, seeds):
    out = subprocess.run([sim, f"BUG={number}", f"FROM={first}", f"SEEDS={seeds}", *world.split()], stdout=subprocess.PIPE, text=True,
                         check=False)
    found = re.search(r"^seed (\d+) .*\n  ([^\n]*)", out.stdout, re.M)
    if found:
        if subprocess.run([sim, f"SEED={found.group(1)}", *world.split()], stdout=subprocess.DEVNULL, check=False).returncode:
            return None, f"seed {found.group(1)} also fails without the bug"
        return 1 if "SEED=" in world else int(found.group(1)) - first + 1, found.group(2)
    if out.returncode < 0 or out.returncode > 1:
        return None, f"the run ended with {out.returncode}"
    return None, None


def main():
    seeds, first, chosen = 2000, 1, []
    sim = str(ROOT / "build/planted/moldau_sim_run")
    for argument in sys.argv[1:]:
        key, _, value = argument.partition("=")
        if key == "SEEDS":
            seeds = int(value)
        elif key == "FROM":
            first = int(value)
        elif key == "SIM":
            sim = value
        else:
            chosen.append(int(argument.lstrip("B")))
    missed = 0
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        hunts = {number: pool.submit(hunt, sim, number, world, first, seeds) for number, _, world in bugs()
                 if not chosen or number in chosen}
        for number, name, _ in bugs():
            if number not in hunts:
                continue
            after, what = hunts[number].result()
            if after is None:
                missed += 1
                print(f"B{number:02} {name:32} NOT FOUND in {seeds} seeds{': ' + what if what else ''}", flush=True)
            else:
                print(f"B{number:02} {name:32} {after:6} seeds  {what[:150]}", flush=True)
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
