"""Follows the guides that show both packages on one page."""
import subprocess

import pytest

from tests.harness.paths import ROOT
from tests.integration.manual.reader import Reader

pytestmark = pytest.mark.slow


def install_the_javascript_package(reader: Reader) -> None:
    """The reader has no internet, so the archive is built outside."""
    subprocess.run([ROOT / "scripts/dev", "client-packages", reader.machines.folder / "archives"], check=True)
    reader.run("npm install --offline --no-audit /tmp/archives/*.tgz")


def test_a_web_request_streams_the_output_of_a_task():
    with Reader("docs/guides/streaming.md") as reader:
        install_the_javascript_package(reader)
        reader.follow()


def test_an_application_is_tested_without_a_server():
    with Reader("docs/guides/testing.md") as reader:
        install_the_javascript_package(reader)
        reader.follow()
