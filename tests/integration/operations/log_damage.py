"""Finds the end of a daemon's log on disk, and damages files."""
SECTOR = 512


def end_of_log(daemon, text=""):
    """The newest segment with batches, and its bytes up to the zeros."""
    written = [(path, path.read_bytes().rstrip(b"\0")) for path in sorted((daemon.data / "segments").glob("log-*"))]
    return [(path, data) for path, data in written if len(data) > SECTOR and text.encode() in data][-1]


def overwrite(path, position, data):
    with open(path, "r+b") as file:
        file.seek(position)
        file.write(data)
