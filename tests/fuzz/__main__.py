"""Run the coverage-guided fuzzer atheris on each reader.

build/fuzz/ keeps the useful inputs for the next run. If an input fails, the exit code is 1, and the input is in
build/fuzz/READER-crash-*. Move it to tests/fuzz/corpus/READER/, so that the unit tests run it too.
"""

import argparse
import importlib.util
import multiprocessing
import random
import sys
from pathlib import Path

INPUT_BYTES_MAX = {"wire": 4096, "log": 4096, "snapshot": 4096, "settings": 400}  # deeply nested YAML takes seconds
FOLDER = Path("build/fuzz")


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.fuzz", description=__doc__, allow_abbrev=False)
    parser.add_argument("--seconds", type=int, default=60, help="duration for each reader (default: 60)")
    parser.add_argument("--reader", choices=INPUT_BYTES_MAX, action="append", help="reader to fuzz (default: all)")
    arguments = parser.parse_args()
    if importlib.util.find_spec("atheris") is None:
        parser.error(
            "atheris is not installed. It needs Linux on x86-64, and Python 3.14 or older. "
            "`make test` runs random inputs, too."
        )
    exit_codes = []
    for reader in arguments.reader or INPUT_BYTES_MAX:
        process = multiprocessing.get_context("fork").Process(target=fuzz, args=(reader, arguments.seconds))
        process.start()
        process.join()
        exit_codes.append(process.exitcode)
    return int(any(exit_codes))


def fuzz(reader: str, seconds: int) -> None:
    """Fuzz one reader. atheris ends the process."""
    import atheris

    with atheris.instrument_imports(include=["raft_zmq", "yaml"]):
        from tests.fuzz.mutate import mutate
        from tests.fuzz.readers import READERS
        from tests.fuzz.samples import SAMPLES

    def change(data: bytes, max_bytes: int, seed: int) -> bytes:
        rng = random.Random(seed)
        changed = mutate(reader, data, rng) if rng.random() < 0.5 else None
        return atheris.Mutate(data, max_bytes) if changed is None else changed[:max_bytes]

    corpus = FOLDER / reader
    corpus.mkdir(parents=True, exist_ok=True)
    for number, sample in enumerate(SAMPLES[reader]()):
        (corpus / f"sample-{number}").write_bytes(sample)
    flags = [f"-max_total_time={seconds}", f"-max_len={INPUT_BYTES_MAX[reader]}", f"-artifact_prefix={corpus}-"]
    flags += ["-rss_limit_mb=1024", "-timeout=60", "-print_final_stats=1"]
    atheris.Setup([reader, *flags, str(corpus)], READERS[reader], custom_mutator=change)
    atheris.Fuzz()


if __name__ == "__main__":
    sys.exit(main())
