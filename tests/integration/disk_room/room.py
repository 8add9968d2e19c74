"""Measures the disk space that a daemon uses, and says how much an idle manager may keep."""


MIB = 1 << 20
# The open log segment, the prepared one, a spare, the stretch of the last task, and LevelDB.
ROOM = 24 * MIB


def room_of(daemon):
    """Returns the total size of the files."""
    total = 0
    for path in daemon.data.rglob("*"):
        try:
            total += path.stat().st_size if path.is_file() else 0
        except FileNotFoundError:
            pass  # just removed by a compaction
    return total
