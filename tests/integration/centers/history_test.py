"""A center whose ledger differs from a majority's leaves, though its log and its checksums are right."""
import struct
from pathlib import Path

import pytest

from tests.harness.crc32c import crc32c
from tests.harness.load import Load
from tests.harness.rest import metrics
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.releases.directories import SNAPSHOTS

FILE_HEADER, FOOTER = 24, 0xffffffff  # common/log/snapshot_file.h
PAGE_MAGIC, PAGE_HEADER = b"BLSN", 20  # center/core/snapshot/snapshot.h


def after_varints(data: bytes, at: int, count: int) -> int:
    return [end for end, byte in enumerate(data[at:], at + 1) if byte < 0x80][count - 1]


def checksum(data: bytes) -> bytes:
    return struct.pack("<I", crc32c(data))


def forge_state_hash(snapshot: Path) -> None:
    """Flips one bit of it. The ledger's first page has the counters, in the order of center/core/snapshot/snapshot_fields.h."""
    data = bytearray(snapshot.read_bytes())
    cluster_at = after_varints(data, data.index(PAGE_MAGIC) + PAGE_HEADER, 1)
    data[after_varints(data, cluster_at + 16, 13)] ^= 1
    at, checksums = FILE_HEADER, b""
    while (length := struct.unpack_from("<I", data, at)[0]) != FOOTER:
        page, end = at + 8, at + 8 + length
        if data.startswith(PAGE_MAGIC, page):
            data[end - 4:end] = checksum(data[page:end - 4])
        data[page - 4:page] = checksum(data[page:end])
        checksums += data[page - 4:page]
        at = end
    snapshot.write_bytes(data[:-4] + checksum(checksums))


@pytest.mark.cluster(centers=3, managers=1, center_arguments=SNAPSHOTS)
def test_a_center_with_another_state_hash_exits_for_good_and_the_others_go_on(cluster):
    forged = cluster.group.followers()[0]
    with Load(cluster, "before", rate=1000):
        await_condition(lambda: metrics(forged.http)["baton_ledger_snapshots_total"], PATIENCE, "it has a snapshot")
    # Without load, or the leader might replace the forged snapshot with a newer one.
    forged.terminate()
    for snapshot in forged.data.glob("snapshots/snapshot-*"):
        forge_state_hash(snapshot)
    forged.launch()
    forged.await_exit(1)
    assert "history differs" in forged.said(), forged.said()

    forged.launch()
    forged.await_exit(1)
    assert "history-differs" in forged.said() and "listening" not in forged.said(), forged.said()
    with Load(cluster, "after"):
        cluster.group.await_rows("state", **{forged.name: "down"})
    assert sum(center.alive() for center in cluster.centers) == 2
