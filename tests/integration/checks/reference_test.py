"""`scripts/dev reference` finds parts that are stale, missing, repeated or left over, and keeps the prose around them."""
from scripts.verbs.reference import refresh

PAGE = "before\n<!-- generated: baton a -->\n\n--old\n\n<!-- end generated -->\nafter\n"


def test_generated_parts_are_checked_and_refreshed(tmp_path):
    page = tmp_path / "a.md"
    page.write_text(PAGE)
    assert refresh(tmp_path, {"baton a": "--old"}, check=True) == []
    assert "out of date" in refresh(tmp_path, {"baton a": "--new"}, check=True)[0]
    assert "baton b" in refresh(tmp_path, {"baton a": "--old", "baton b": ""}, check=True)[0]
    assert "nothing generates" in refresh(tmp_path, {}, check=True)[0]
    assert page.read_text() == PAGE
    assert refresh(tmp_path, {"baton a": "--new"}, check=False) == []
    assert page.read_text() == PAGE.replace("--old", "--new")
    page.write_text(PAGE * 2)
    assert "is in 2" in refresh(tmp_path, {"baton a": "--old"}, check=True)[0]
