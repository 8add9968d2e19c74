"""The manual keeps its shape: every page can be found, every block has a test, and no table hides a paragraph."""
import re

import pytest

from tests.harness.paths import ROOT

DOCS = ROOT / "docs"
README = ROOT / "README.md"


def pages(*folders):
    found = [page for folder in folders for page in sorted((DOCS / folder).glob("*.md"))]
    assert found, folders
    return found


def prose(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.M | re.S)


def test_the_readme_has_at_most_900_words():
    assert len(README.read_text().split()) <= 900


def test_the_rules_of_workflows_have_at_most_1500_words_besides_those_of_the_earlier_release():
    sections = re.split(r"^(?=## )", (DOCS / "reference/workflows.md").read_text(), flags=re.M)
    current = [section for section in sections if not section.startswith("## The rules of 0.4.0\n")]
    assert len(current) == len(sections) - 1
    assert len("".join(current).split()) <= 1500


def test_the_figures_of_the_readme_are_those_of_the_benchmarks():
    measured = {word for page in pages("benchmarks") for word in page.read_text().split()}
    rows = re.findall(r"^\|.*\| ([\d,.]+) \S+ \|.*: ([\d,.]+) ", README.read_text(), re.M)
    assert rows
    assert {figure for row in rows for figure in row} - measured == set()


def test_the_table_of_contents_lists_every_page():
    contents = (DOCS / "README.md").read_text()
    listed = pages("guides", "runbooks", "concepts", "reference", "internals")
    assert [page for page in listed if f"]({page.relative_to(DOCS)})" not in contents] == []


def test_a_reader_types_every_page_that_has_blocks():
    """A Reader fails if it leaves a block out. demo/tutorial_test.py does the same for the tutorials."""
    tests = "".join(script.read_text() for script in (ROOT / "tests/integration").glob("*/*_test.py"))
    typed = [page for page in [README, *pages("guides", "runbooks")]
             if re.search(r"```(?!text)\w", page.read_text()) and not page.name.startswith("tutorial.")]
    read = {ROOT / name for name in re.findall(r'(?:Reader\(|blocks_in\(\(ROOT / )"(.*?)"', tests)}
    assert set(typed) - read == set()


@pytest.mark.parametrize("page", pages("runbooks"), ids=lambda page: page.name)
def test_a_runbook_begins_with_the_signs_and_the_risk_and_ends_with_a_check(page):
    signs, risk, *_, check = re.findall(r"^## (.*)", prose(page), re.M)
    assert [signs, risk, check] == ["What you see", "What can be lost", "Check that it worked"]
    assert "\n1. " in prose(page)


def test_a_known_limit_says_when_it_happens_what_you_see_and_what_to_do():
    entries = prose(DOCS / "known-limits.md").split("\n### ")[1:]
    assert entries
    for entry in entries:
        assert re.findall(r"^- \*\*(.*?):\*\*", entry, re.M) == ["When", "What you see", "What to do"], entry


def test_no_table_cell_outside_the_reference_has_more_than_40_words():
    outside = [page for page in [*ROOT.glob("*.md"), *DOCS.rglob("*.md")] if not page.is_relative_to(DOCS / "reference")]
    cells = [(page.name, cell) for page in outside for row in re.findall(r"^ *\|.*", prose(page), re.M) for cell in row.split("|")]
    assert [(name, cell) for name, cell in cells if len(cell.split()) > 40] == []


def test_only_the_guide_on_upgrading_speaks_of_feature_levels():
    speaking = [page.name for page in pages("guides", "runbooks", "concepts") if re.search(r"\blevel \d", prose(page))]
    assert speaking == ["upgrading.md"]


def test_the_pages_that_released_programs_name_still_lead_somewhere():
    for name in "agents cli glossary http operations queues security topics tutorial".split():
        assert ".md)" in (DOCS / f"{name}.md").read_text()
