"""`scripts/dev protocol-tables` turns proto comments into tables and leaves the rest of the page alone."""
import subprocess
import sys

import pytest

COMMAND = [sys.executable, "-m", "scripts.verbs.protocol_tables"]
PROTO = """syntax = "proto3";
// A box.
message Box {
  repeated uint32 size = 1;  // Either a | b.
  // Spans
  // two lines.
  Kind kind = 2;
}
enum Kind {
  PLAIN = 0;  // The default.
}
"""
PAGE = "<!-- generated: Kind -->\nstale\n<!-- end -->\nProse.\n<!-- generated: proto/a.proto -->\n<!-- end -->\n"


class Tables:
    def __init__(self, folder):
        self.root = folder
        self.proto, self.page = self.root / "proto/a.proto", self.root / "docs/reference/protocol-fields.md"
        for file, text in ((self.proto, PROTO), (self.page, PAGE)):
            file.parent.mkdir(parents=True)
            file.write_text(text)

    def assert_refused(self, message: str, *flags: str) -> None:
        before = self.page.read_text()
        done = subprocess.run([*COMMAND, self.root, *flags], capture_output=True, text=True, check=False)
        assert (done.returncode, self.page.read_text()) == (1, before)
        assert message in done.stderr


@pytest.fixture
def tables(tmp_path):
    return Tables(tmp_path)


def test_every_comment_appears_once_and_the_prose_stays(tables):
    subprocess.run([*COMMAND, tables.root], check=True)
    lines = tables.page.read_text().splitlines()
    for line in ("Prose.", "**Box.** A box.", r"| `Box.size` | 1 | repeated uint32 | Either a \| b. |",
                 "| `Box.kind` | 2 | Kind | Spans two lines. |", "| PLAIN | 0 | The default. |"):
        assert lines.count(line) == 1, line
    assert "stale" not in lines
    subprocess.run([*COMMAND, tables.root, "--check"], check=True)


def test_the_check_finds_a_stale_page(tables):
    tables.assert_refused("differs from the proto files", "--check")


def test_a_field_needs_a_comment(tables):
    tables.proto.write_text(PROTO + "message Bare { bool flag = 1; }\n")
    tables.assert_refused("`Bare.flag` needs a comment")


def test_an_unknown_name_is_refused(tables):
    tables.page.write_text(PAGE.replace("Kind", "Gone"))
    tables.assert_refused("is called Gone")


def test_a_lost_end_marker_deletes_no_prose(tables):
    tables.page.write_text(PAGE.replace("<!-- end -->\n", "", 1))
    tables.assert_refused("has no line <!-- end -->")
