"""The examples in docs/examples/amqp print what their page says, against `baton dev`."""
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.harness.paths import BIN
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched, problems_in

EXAMPLES = Path(__file__).resolve().parents[3] / "docs/examples/amqp"


def test_each_example_prints_what_the_page_says():
    promised = dict(re.findall(r"^\| \[(\w+\.py)\].* \| `(.*)` \|$", (EXAMPLES / "README.md").read_text(), re.M))
    assert sorted(promised) == sorted(script.name for script in EXAMPLES.glob("*.py"))
    with tempfile.TemporaryDirectory() as folder:
        dev = Watched("dev", Path(folder) / "dev.log")
        dev.spawn([BIN / "baton", "dev", "--port-base", "0", "--http", "off", "--amqp", "127.0.0.1:0"], stdout=subprocess.DEVNULL)
        try:
            url = await_condition(lambda: re.search(r"amqp://\S+", dev.said()), PATIENCE, "baton dev names its address").group()
            for script, line in promised.items():
                assert subprocess.check_output([sys.executable, EXAMPLES / script, url], text=True, timeout=PATIENCE) == line + "\n"
        finally:
            assert (dev.terminate(), problems_in(Path(folder))) == (0, [])
