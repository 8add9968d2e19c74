"""The console examples of docs/reference/rest.md run as they stand and print what they show; "…" stands for anything."""
import os
import re
import subprocess

from tests.harness.cluster import Cluster
from tests.harness.paths import ROOT


def test_the_examples_print_what_the_page_shows():
    blocks = re.findall(r"^```console\n(.*?)^```", (ROOT / "docs/reference/rest.md").read_text(), re.S | re.M)
    steps = re.findall(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", "".join(blocks), re.M)
    assert len(steps) > 15
    with Cluster(managers=1, http=True) as cluster:
        done = subprocess.run(["bash", "-euc", "".join(f"{command}\nprintf '\\0'\n" for command, _ in steps)],
                              env={**os.environ, "API": f"http://{cluster.managers[0].http}/api/v1", "no_proxy": "*"},
                              stdout=subprocess.PIPE, text=True, timeout=100, check=True)
    for (command, shown), printed in zip(steps, done.stdout.split("\0")):
        pattern = ".*".join(map(re.escape, shown.strip().split("…")))
        assert re.fullmatch(pattern, printed.strip(), re.S), f"{command}\nprinted: {printed}\nshown: {shown}"
