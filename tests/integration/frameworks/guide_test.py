"""The cases in python/ and js/ take their code from the guide."""
import re
from pathlib import Path

from tests.harness.paths import ROOT
from tests.integration.manual.blocks import blocks_in


def test_a_case_follows_each_recipe():
    cases = "".join(file.read_text() for file in Path(__file__).parent.glob("*/*_test.py"))
    recipes = {block.headings[-1] for block in blocks_in((ROOT / "docs/guides/frameworks.md").read_text())}
    assert recipes == set(re.findall(r'site\.follow\("(.*?)"\)', cases))
