#!/usr/bin/env python3
"""Runs the fuzzers of build/asan with a random seed. `./dev fuzz` builds them and calls this.

  run_fuzz.py                the protocol's decoders for 60 s, and every other fuzzer for 20 s
  run_fuzz.py NAME [SECONDS] one of them; inputs that it finds interesting are kept in build/asan/corpus
"""
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
BUILD = ROOT / "build" / "asan"
SOURCES = {path.stem: path for path in sorted((ROOT / "src").rglob("*_fuzz.cc"))}
SECONDS = {"protocol_fuzz": 60}
OTHERS_SECONDS = 20
# A zstd frame may ask for a window of 128 MiB, and is given it.
MALLOC_LIMIT_MB = {"record_fuzz": 200, "codec_fuzz": 200, "otlp_fuzz": 200, "objects_fuzz": 200}


def names():
    """The longest first."""
    return sorted(SOURCES, key=lambda name: -SECONDS.get(name, 0))


def fuzz(name, seconds, corpus, *options):
    """Whether it ran clean, and what it printed last."""
    binary = BUILD / name
    corpus.mkdir(parents=True, exist_ok=True)
    if "--write-seeds" in SOURCES[name].read_text():
        subprocess.run([binary, "--write-seeds", corpus], check=True, stdout=subprocess.DEVNULL, cwd=ROOT)
    done = subprocess.run([binary, f"-max_total_time={seconds}", "-print_final_stats=1", "-rss_limit_mb=4096",
                           f"-malloc_limit_mb={MALLOC_LIMIT_MB.get(name, 512)}", f"-artifact_prefix={binary}-", *options, corpus],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", cwd=ROOT)
    return done.returncode == 0, done.stdout[-6000:]


def main(arguments):
    if arguments:
        plan = {arguments[0]: int(arguments[1]) if len(arguments) > 1 else 60}
    else:
        plan = {name: SECONDS.get(name, OTHERS_SECONDS) for name in names()}
    failed = 0
    for name, seconds in plan.items():
        ok, output = fuzz(name, seconds, BUILD / "corpus" / name)
        if not ok:
            failed += 1
            print(output)
        print(f"ok fuzz {name} {seconds} s" if ok else f"not ok fuzz {name}: the input is in build/asan/{name}-*", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
