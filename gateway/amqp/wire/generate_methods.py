#!/usr/bin/python3
"""Writes a C++ struct for each method of AMQP 0-9-1, and one for a message's properties.

generate_methods.py SPECIFICATION.xml HEADER

The build runs it on the specification in Debian's amqp-specs, whose copyright notice goes into the header."""
import re
import sys
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path
from xml.etree import ElementTree

# The specification's type: the C++ type, and the function of Reader and Writer (fields.h).
TYPES = {
    "bit": ("bool", ""),
    "octet": ("std::uint8_t", "u8"),
    "short": ("std::uint16_t", "u16"),
    "long": ("std::uint32_t", "u32"),
    "longlong": ("std::uint64_t", "u64"),
    "timestamp": ("std::uint64_t", "u64"),
    "shortstr": ("std::string", "short_text"),
    "longstr": ("std::string", "long_text"),
    "table": ("Table", "table"),
}
# RabbitMQ has added these since the specification was written.
LATER_CONNECTION_METHODS = ('<method name="blocked" index="60"><field name="reason" type="shortstr"/></method>',
                            '<method name="unblocked" index="61"/>')


@dataclass
class Field:
    name: str
    type: str
    reserved: bool


def fields_of(parent: ElementTree.Element, domains: dict[str, str]) -> list[Field]:
    return [Field(field.attrib["name"].replace("-", "_"), field.get("type") or domains[field.attrib["domain"]],
                  "reserved" in field.attrib) for field in parent.findall("field")]


def struct(name: str, members: list[str], reads: list[str], writes: list[str]) -> str:
    lines = [f"struct {name} {{", *members,
             "void read([[maybe_unused]] Reader& in) {", *(f"  {line}" for line in reads), "}",
             "void write([[maybe_unused]] Writer& out) const {", *(f"  {line}" for line in writes), "}"]
    return "\n  ".join(lines) + "\n};\n"


def method_struct(name: str, dotted: str, number: int, fields: list[Field]) -> str:
    members = [f"static constexpr std::uint32_t kId = {number:#x};", f'static constexpr std::string_view kName = "{dotted}";',
               *(f"{TYPES[field.type][0]} {field.name}{{}};" for field in fields if not field.reserved)]
    reads: list[str] = []
    writes: list[str] = []
    for is_bits, group in groupby(fields, lambda field: field.type == "bit"):
        if is_bits:  # Bits that follow each other share an octet.
            bits = [(1 << place, field.name) for place, field in enumerate(group) if not field.reserved]
            reads += ["{", "  [[maybe_unused]] const unsigned bits = in.u8();",
                      *(f"  {member} = (bits & {bit}U) != 0;" for bit, member in bits), "}"]
            packed = " | ".join(f"({member} ? {bit}U : 0U)" for bit, member in bits) or "0"
            writes.append(f"out.u8(static_cast<std::uint8_t>({packed}));")
            continue
        for field in group:
            call = TYPES[field.type][1]
            reads.append(f"in.{call}();" if field.reserved else f"{field.name} = in.{call}();")
            writes.append(f"out.{call}({'{}' if field.reserved else field.name});")
    return struct(name, members, reads, writes)


def properties_struct(fields: list[Field]) -> str:
    flagged = [(0x8000 >> place, field) for place, field in enumerate(fields)]
    members = [f"std::optional<{TYPES[field.type][0]}> {field.name}{{}};" for field in fields]
    reads = ["const unsigned flags = in.u16();", f"if ((flags & {flagged[-1][0] - 1}U) != 0) in.fail();",
             *(f"if ((flags & {flag:#x}U) != 0) {field.name} = in.{TYPES[field.type][1]}();" for flag, field in flagged)]
    writes = ["unsigned flags = 0;", *(f"if ({field.name}) flags |= {flag:#x}U;" for flag, field in flagged),
              "out.u16(static_cast<std::uint16_t>(flags));",
              *(f"if ({field.name}) out.{TYPES[field.type][1]}(*{field.name});" for field in fields)]
    return struct("Properties", members, reads, writes)


def header_of(specification: str) -> str:
    root = ElementTree.fromstring(specification)
    domains = {domain.attrib["name"]: domain.attrib["type"] for domain in root.findall("domain")}
    structs, cases = [], []
    for group in root.findall("class"):
        if group.attrib["name"] == "connection":
            group.extend([ElementTree.fromstring(text) for text in LATER_CONNECTION_METHODS])
        if group.attrib["name"] == "basic":
            structs.append(properties_struct(fields_of(group, domains)))
        for method in group.findall("method"):
            dotted = f"{group.attrib['name']}.{method.attrib['name']}"
            name = re.sub("[.-]", "", dotted.title())
            number = int(group.attrib["index"]) << 16 | int(method.attrib["index"])
            structs.append(method_struct(name, dotted, number, fields_of(method, domains)))
            cases.append(f"    case {name}::kId: return visit({name}()), true;")
    notices = "".join(re.findall("<!--(.*?)-->", specification, re.DOTALL)[:2])
    return "\n".join([
        f"/* Generated from the specification of AMQP 0-9-1, which says:\n{notices}*/", "#pragma once", "",
        "#include <optional>", "", '#include "gateway/amqp/wire/fields.h"', "", "namespace baton::amqp {", "", *structs,
        "// Calls `visit` with an empty method of this id. Returns false if there is none.",
        "template <class Visit>", "bool with_method(std::uint32_t id, Visit&& visit) {", "  switch (id) {", *cases,
        "    default: return false;", "  }", "}", "", "}  // namespace baton::amqp", ""])


if __name__ == "__main__":
    Path(sys.argv[2]).write_text(header_of(Path(sys.argv[1]).read_text(encoding="utf-8")), encoding="utf-8")
