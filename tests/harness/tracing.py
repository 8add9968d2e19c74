"""Makes the system calls of a running daemon fail or hang."""
import functools
import shutil
import subprocess
from contextlib import contextmanager


@contextmanager
def injected(daemon, call, fault):
    """Gives this system call of the running daemon a fault of strace, such as error=EIO."""
    tracer = subprocess.Popen(["strace", "-f", "-o", "/dev/null", "-e", f"trace={call}",
                               "-e", f"inject={call}:{fault}", "-p", str(daemon.process.pid)],
                              stderr=subprocess.PIPE, text=True)
    assert tracer.stderr
    try:
        line = tracer.stderr.readline()
        assert "attached" in line, f"strace: {line}"
        yield
    finally:
        tracer.terminate()
        tracer.wait()
        tracer.stderr.close()


@functools.cache
def why_no_strace():
    """Returns None if strace works, and the reason otherwise."""
    if shutil.which("strace") is None:
        return "strace is not installed"
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as victim, \
            subprocess.Popen(["strace", "-o", "/dev/null", "-e", "inject=fsync:error=EIO", "-p", str(victim.pid)],
                             stderr=subprocess.PIPE, text=True) as tracer:
        assert tracer.stderr
        said = tracer.stderr.readline()
        victim.kill()
    return None if "attached" in said else f"strace may not trace here: {said.strip()}"
