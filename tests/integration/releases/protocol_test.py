"""A client that uses the whole protocol of a release works with today's managers.

protocol_0_1_0 is what an author of another client had in 0.1.0: its .proto files, and the client that was written from its page.
A later release has its .proto files, and uses what is new in them in additions.py.
"""
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import pytest
from google.protobuf import descriptor_pb2

from tests.harness.paths import ROOT
from tests.integration.releases.levels import VERSIONS, folder_of

pytestmark = pytest.mark.parametrize("release", [folder_of("protocol", version) for version in VERSIONS], ids=VERSIONS)


def files_of(release: Path) -> list[str]:
    return [f"proto/{file.name}" for file in release.glob("proto/*.proto")]


def described(folder: Path, release: Path) -> dict[str, Any]:
    """Every field as it is on the wire, and every number of an enumeration, by its name."""
    with tempfile.NamedTemporaryFile() as file:
        subprocess.run(["protoc", "--descriptor_set_out", file.name, "-I", ".", *files_of(release)], cwd=folder, check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString(Path(file.name).read_bytes()).file
    names: dict[str, Any] = {}
    for one in files:
        for enum in one.enum_type:
            names.update({f"{enum.name}.{value.name}": value.number for value in enum.value})
        for message in one.message_type:
            names.update({f"{message.name}.{field.name}": (field.number, field.type, field.label, field.type_name)
                          for field in message.field})
    return names


def test_no_field_and_no_number_has_changed(release):
    was, now = described(release, release), described(ROOT, release)
    assert len(was) > 400, len(was)
    changed = {name: (value, now.get(name)) for name, value in was.items() if now.get(name) != value}
    assert not changed, f"was, and is: {changed}"


@pytest.mark.cluster(managers=2)
def test_everything_that_a_client_can_say_is_understood(cluster, tmp_path, release):
    subprocess.run(["protoc", "--python_out", tmp_path, "-I", ".", *files_of(release)], cwd=release, check=True)
    subprocess.run([sys.executable, "-m", "tests.integration.releases.protocol_client", release, *cluster.addresses().split(",")],
                   env=os.environ | {"PYTHONPATH": f"{tmp_path}:{folder_of('protocol', '0.1.0')}:{ROOT}"}, check=True)
