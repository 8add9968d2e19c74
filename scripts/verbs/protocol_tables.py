"""Refreshes the field tables of docs/reference/protocol-fields.md from the comments in the proto files.

The page marks each generated part with the lines `<!-- generated: NAME -->` and `<!-- end -->`. NAME is a message, an
enum, or a proto file, which stands for all its types that have no table elsewhere on the page.
"""
import argparse
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from google.protobuf.descriptor_pb2 import FieldDescriptorProto, FileDescriptorProto, FileDescriptorSet  # type: ignore[import]

PAGE = "docs/reference/protocol-fields.md"
GENERATED = re.compile(r"^<!-- generated: (\S+) -->\n.*?^<!-- end -->$", re.M | re.S)
# Their tables in docs/reference/protocol.md have columns that the proto files lack. tests/unit/net/protocol_document_test.cc checks them.
WRITTEN_BY_HAND = {"FrameType", "ErrorCode"}
# Field numbers of descriptor.proto, by which protoc locates a comment. A member is a field or an enum value.
MESSAGE, ENUM, MEMBER = 4, 5, 2


class Table(NamedTuple):
    file: str
    name: str
    comment: str
    header: str
    rows: list[tuple[str, ...]]  # The first cell is the member's name, the last its comment.


def compile_protos(root: Path) -> list[FileDescriptorProto]:
    files = sorted(file.relative_to(root) for file in root.glob("proto/*.proto"))
    with tempfile.NamedTemporaryFile() as output:
        if subprocess.call(["protoc", "-I.", "--include_source_info", f"-o{output.name}", *files], cwd=root):
            sys.exit(1)
        return list(FileDescriptorSet.FromString(output.read()).file)


def type_of(field: FieldDescriptorProto) -> str:
    name: str = field.type_name.split(".")[-1] or FieldDescriptorProto.Type.Name(field.type).removeprefix("TYPE_").lower()
    return f"repeated {name}" if field.label == field.LABEL_REPEATED else name


def tables_of(file: FileDescriptorProto) -> Iterator[Table]:
    comments = {tuple(place.path): " ".join((place.leading_comments + place.trailing_comments).split()).replace("|", r"\|")
                for place in file.source_code_info.location}
    for i, message in enumerate(file.message_type):
        yield Table(file.name, message.name, comments[MESSAGE, i], "| Field | # | Type | Meaning |\n|---|---:|---|---|",
                    [(f"`{message.name}.{field.name}`", str(field.number), type_of(field), comments[MESSAGE, i, MEMBER, j])
                     for j, field in enumerate(message.field)])
    for i, enum in enumerate(file.enum_type):
        yield Table(file.name, enum.name, comments[ENUM, i], "| Value | # | Meaning |\n|---|---:|---|",
                    [(value.name, str(value.number), comments[ENUM, i, MEMBER, j]) for j, value in enumerate(enum.value)])


def markdown(table: Table) -> str:
    title = f"**{table.name}.** {table.comment}".rstrip()
    if not table.rows:
        return f"{title} No fields."
    for row in table.rows:
        if not row[-1]:
            sys.exit(f"{table.file}: {row[0]} needs a comment for {PAGE}")
    return "\n".join([title, "", table.header, *(f"| {' | '.join(row)} |" for row in table.rows)])


def refreshed(page: str, tables: list[Table]) -> str:
    elsewhere = WRITTEN_BY_HAND | set(GENERATED.findall(page))

    def part(marked: re.Match[str]) -> str:
        name = marked[1]
        chosen = [table for table in tables if table.name == name or (table.file == name and table.name not in elsewhere)]
        if not chosen:
            sys.exit(f"{PAGE}: no message, enum or proto file is called {name}")
        return "\n\n".join([f"<!-- generated: {name} -->", *map(markdown, chosen), "<!-- end -->"])

    # Without this check, a lost end marker would delete the prose up to the next one.
    if len(GENERATED.findall(page)) != page.count("<!-- generated:"):
        sys.exit(f"{PAGE}: a generated part has no line <!-- end -->")
    return GENERATED.sub(part, page)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing; exit 1 if the page is out of date")
    parser.add_argument("root", nargs="?", type=Path, default=Path(__file__).resolve().parents[2], help="the checkout")
    arguments = parser.parse_args()
    page = arguments.root / PAGE
    old = page.read_text(encoding="utf-8")
    new = refreshed(old, [table for file in compile_protos(arguments.root) for table in tables_of(file)])
    if new == old:
        return
    if arguments.check:
        sys.exit(f"{PAGE} differs from the proto files: edit their comments, then run scripts/dev protocol-tables")
    page.write_text(new, encoding="utf-8")


if __name__ == "__main__":
    main()
