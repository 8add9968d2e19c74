"""The Python classes of the native protocol. Importing this module generates them with protoc."""
import importlib
import subprocess
import tempfile

from tests.harness.paths import ROOT

with tempfile.TemporaryDirectory(prefix="baton-proto-") as _folder:
    subprocess.run(["protoc", "--python_out", _folder, "-I", ROOT, *ROOT.glob("proto/*.proto")], check=True)
    # The generated modules import each other from the package `proto`.
    importlib.import_module("proto").__path__ = [f"{_folder}/proto"]
    backup, broker, center, error, events, peer, topics = (
        importlib.import_module(f"proto.{name}_pb2") for name in ("backup", "broker", "center", "error", "events", "peer", "topics"))
