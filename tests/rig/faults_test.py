"""A few seconds of `scripts/dev faults`."""
import os
import shutil

import pytest

from tests.harness.script_runs import run_script


def test_faults(monkeypatch):
    for tool in ("ip", "nft", "ss", "strace", "mkfs.ext4", "protoc"):
        if not shutil.which(tool):
            pytest.skip(f"needs {tool} (section [rig] of scripts/packages.txt)")
    monkeypatch.setenv("ASAN_OPTIONS", f"{os.environ['ASAN_OPTIONS']}:detect_leaks=0")  # The leak check does not work under strace.
    # This seed triggers every kind of fault in time. With others, an I/O error may wait for a write that never comes.
    run_script("tests/rig/enter.py /usr/bin/python3 -m tests.rig.fault_run --seconds 5 --rate 60 --seed 107122529 "
               "--only kill,pause,partition,reset,io_error,consumer_kill")
