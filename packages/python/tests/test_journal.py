"""How the saved steps of a workflow are cut into pieces, and what that costs."""

import random

import pytest

from baton_client.values import MIB, journal
from workflow_rig import Rig


def append(pieces, line):
    """Returns how many bytes are written."""
    saves = journal.cut(pieces, line)
    for keep, data in saves:
        assert keep <= len(pieces) and len(data) <= MIB and data.decode()
        pieces[keep:] = [data]
    assert len(pieces) <= 64
    return sum(len(save.data) for save in saves)


def test_ten_times_the_steps_write_at_most_twenty_times_as_much():
    def written(steps):
        pieces = []
        return sum(append(pieces, b"x" * 69 + b"\n") for _ in range(2 * steps))

    assert written(10_000) <= 20 * written(1000)


def test_the_pieces_always_join_to_the_lines():
    choose, pieces, lines = random.Random(1), [], []
    while sum(map(len, lines)) < journal.SIZE_MAX:
        lines.append(("€" * int(2 ** choose.uniform(0, 20)) + "\n").encode())
        append(pieces, lines[-1])
    assert b"".join(pieces) == b"".join(lines)


@pytest.mark.parametrize("pieces, kept, repeated", [([b"a\n", b"b\nc", b"d"], [b"a\n"], b"b\n"), ([b"a\n", b"b"], [b"a\n"], b""),
                                                    ([b"a", b"b\n"], [b"a", b"b\n"], b""), ([b"a"], [], b"")])
def test_an_unfinished_line_is_dropped(pieces, kept, repeated):
    assert journal.split_unsaved(pieces) == (kept, repeated)


def test_a_result_may_span_pieces_until_the_steps_outgrow_their_limit(app, recorder):
    def handler(job):
        sizes = [len(job.step("think", lambda: "ü" * MIB)) for _ in range(2)]
        job.sleep("nap", 1)
        rig.seen.append(sizes)
        job.step("big", lambda: "x" * 28 * MIB)

    rig = Rig(app, recorder)
    rig.dies(handler, "'big' does not fit.*job.restart")
    assert rig.seen == [[MIB, MIB]]
