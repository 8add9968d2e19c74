"""Tests which tokens `baton fence` accepts, its exit codes, and its behaviour under failures."""
import itertools
import os
import random
import resource
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.harness.terminal import PROMPT, Terminal
from tests.harness.waiting import await_condition


@pytest.fixture(autouse=True)
def environment(monkeypatch):
    # A sanitizer's search for leaks does not work under a tracer.
    monkeypatch.setenv("ASAN_OPTIONS", os.environ["ASAN_OPTIONS"] + ":detect_leaks=0")
    monkeypatch.delenv("BATON_TOKEN", raising=False)


class Fence:
    """A fence in a folder of its own."""

    def __enter__(self):
        self.folder = Path(tempfile.mkdtemp(prefix="baton-fence-"))
        self.file = self.folder / "fence"
        self.scratch = self.folder / ".fence.baton-fence-new"
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.folder, ignore_errors=True)

    def command(self, *arguments):
        return [str(BIN / "baton"), "fence", *map(str, arguments)]

    def run(self, *arguments, before=(), token=None, cwd=None, **options):
        environment = {**os.environ, **({"BATON_TOKEN": token} if token is not None else {})}
        return subprocess.run([*before, *self.command(self.file, *arguments)], capture_output=True, text=True, timeout=120,
                              check=False, env=environment, cwd=cwd or self.folder, **options)

    def refused(self, code, words, *arguments, **options):
        """Expects exit `code` and one line containing `words`. The command must not run, and the file must not change."""
        before = self.file.read_bytes() if self.file.is_file() else None
        done = self.run(*arguments, "--", "touch", self.folder / "ran", **options)
        assert (done.returncode, done.stdout) == (code, "")
        for word in words:
            assert word in done.stderr.splitlines()[0], done.stderr
        assert not (self.folder / "ran").exists(), "the command ran"
        assert (self.file.read_bytes() if self.file.is_file() else None) == before

    def passes(self, token):
        return self.run(token).returncode == 0

    def highest(self):
        """Returns the token in the file, ignoring the checksum."""
        return int(self.file.read_text().split()[2])


def test_a_token_that_grows_or_stays_passes_and_a_smaller_one_is_refused():
    with Fence() as fence:
        for token in (5, 5, 9, 18446744073709551615):
            done = fence.run(token, "--", "sh", "-c", 'echo "$BATON_TOKEN $*"', "-", "--a", "b c")
            assert (done.returncode, done.stdout, done.stderr) == (0, f"{token} --a b c\n", "")
        fence.refused(4, ["claim_superseded", "token 9 ", "18446744073709551615"], 9)


def test_the_token_comes_from_the_environment_when_none_is_given():
    with Fence() as fence:
        assert fence.run("--", "sh", "-c", "exit 0", token="7").returncode == 0
        assert fence.highest() == 7
        fence.refused(4, ["token 6", "7"], token="6")
        assert fence.run("8", "--", "true", token="6").returncode == 0  # the argument takes precedence
        fence.refused(2, ["no token"])
        fence.refused(2, ["the token is empty"], token="")


def test_what_is_no_token_is_refused():
    with Fence() as fence:
        for made in (False, True):
            for token, words in (("", ["empty"]), ("0", ["0 is not a token"]), ("seven", ["'seven' is not a token"]),
                                 ("7x", ["'7x'"]), (" 7", ["' 7'"]), ("7.0", ["'7.0'"]), ("0x7", ["'0x7'"]),
                                 ("18446744073709551616", ["64 bits"]), ("9" * 200, ["64 bits"])):
                fence.refused(2, words, token)
            assert fence.file.exists() == made
            assert fence.passes(3)
        assert fence.run("-7", "--", "true").returncode == 2
        assert fence.run("7", "true").returncode == 2  # without --
        assert fence.run("7", "--").returncode == 2  # with nothing behind it
        assert fence.highest() == 3
        assert subprocess.run(fence.command(), capture_output=True, check=False).returncode == 2


def test_a_damaged_file_is_refused_and_stays_as_it_is():
    with Fence() as fence:
        assert fence.passes(50)
        good = fence.file.read_bytes()
        for bad in (b"", b"\n", good[:-1], good[:12], good + good, good.replace(b"50", b"40"), b"50\n", b"\0" * 40,
                    os.urandom(4096), b"x" * 2_000_000):
            fence.file.write_bytes(bad)
            fence.refused(1, ["data_loss", "is damaged"], 60)
        fence.file.write_bytes(good.replace(b"fence 1 ", b"fence 2 "))
        fence.refused(1, ["unsupported_version", "newer"], 60)
        fence.file.write_bytes(good)
        assert fence.passes(60)


def test_what_cannot_be_a_fence_is_refused():
    with Fence() as fence:
        place = fence.file
        fence.file = fence.folder / "nowhere" / "fence"
        fence.refused(3, ["not_found", "nowhere"], 5)
        assert not (fence.folder / "nowhere").exists()
        fence.file = Path("/dev/null")
        fence.refused(2, ["not a regular file"], 5)
        fence.file = place
        os.mkfifo(fence.file)
        fence.refused(2, ["not a regular file"], 5)
        fence.file.unlink()
        fence.file.mkdir()
        fence.refused(2, ["not a regular file"], 5)


def test_without_permission_nothing_happens():
    def as_nobody():
        if os.getuid() == 0:
            os.setgroups([])
            os.setgid(65534)
            os.setuid(65534)

    # The folders above the program may be closed to that user.
    nobody = {"preexec_fn": as_nobody, "cwd": BIN, "executable": "./baton"}
    try:
        subprocess.run([BIN / "baton", "--version"], **nobody, capture_output=True, check=True, timeout=60)
    except (OSError, subprocess.SubprocessError):
        pytest.skip("nobody may not run this build")
    with Fence() as fence:
        assert fence.passes(5)
        os.chmod(fence.folder, 0o555)
        os.chmod(fence.file, 0o444)
        fence.refused(7, ["denied", "cannot create"], 6, **nobody)
        os.chmod(fence.file, 0)
        fence.refused(7, ["denied", "cannot open"], 6, **nobody)
        os.chmod(fence.folder, 0o755)


def test_a_full_disk_keeps_the_old_token():
    def full():
        resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)

    with Fence() as fence:
        fence.refused(5, ["unavailable", "cannot write"], 5, preexec_fn=full)
        assert not fence.file.exists()
        assert fence.passes(5)
        fence.refused(5, ["unavailable", "cannot write"], 6, preexec_fn=full)
        assert sorted(path.name for path in fence.folder.iterdir()) == ["fence"]
        assert fence.run("5", "--", "true", preexec_fn=full).returncode == 0  # nothing to write


def strace(*words):
    """A prefix that runs a command under strace; None when that does not work here."""
    prefix = ["strace", "-o", "/dev/null", *words]
    works = shutil.which("strace") and subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode == 0
    return prefix if works else None


CALLS = ["openat", "flock", "read", "pread64", "write", "fsync", "rename", "unlink", "fchmod", "fcntl", "execve"]


def test_a_crash_at_any_call_keeps_the_larger_token():
    if not strace():
        pytest.skip("strace does not work here")
    died = 0
    for made, call in itertools.product((False, True), CALLS):
        for number in range(1, 200):
            with Fence() as fence:
                assert not made or fence.passes(5)
                tracer = strace("-P", fence.folder, "-P", fence.file, "-P", fence.scratch,
                                "-e", f"inject={call}:signal=KILL:when={number}")
                done = fence.run(6, "--", "touch", "ran", before=tracer)
                ran = (fence.folder / "ran").exists()
                if done.returncode == 0:
                    assert ran
                    break  # it has no more such calls
                died += 1
                assert not ran, f"{call} {number}: killed, and the command ran"
                assert not made or fence.highest() in (5, 6), fence.file.read_text()
                assert not made or not fence.passes(4), f"{call} {number}: a smaller token passes"
                assert fence.passes(7), f"{call} {number}: the crash left something in the way"
                assert sorted(path.name for path in fence.folder.iterdir()) == ["fence"]
    assert died >= 12, f"only {died} crashes"


def test_an_error_of_any_call_keeps_the_command_from_running():
    if not strace():
        pytest.skip("strace does not work here")
    for call, error in (("fsync", "EIO"), ("rename", "EIO"), ("write", "ENOSPC"), ("write", "EIO"), ("flock", "ENOLCK")):
        for number in (1, 2):
            with Fence() as fence:
                assert fence.passes(5)
                tracer = strace("-P", fence.folder, "-P", fence.file, "-P", fence.scratch,
                                "-e", f"inject={call}:error={error}:when={number}")
                done = fence.run(6, "--", "touch", "ran", before=tracer)
                if number == 2 and done.returncode == 0:
                    continue  # there is no second one
                assert (call, done.returncode, (fence.folder / "ran").exists()) == (call, 5, False)
                assert not fence.passes(4) and fence.passes(6)


def test_a_fence_that_another_caller_creates_meanwhile_is_used():
    if not strace():
        pytest.skip("strace does not work here")
    with Fence() as fence:
        assert fence.passes(5)
        tracer = strace("-P", fence.file, "-e", "inject=readlink,readlinkat:error=ENOENT:when=1")  # The first look misses it.
        assert [fence.run(token, before=tracer).returncode for token in (4, 6)] == [4, 0]


def test_the_command_is_what_ends_and_what_gets_signals():
    with Fence() as fence:
        assert fence.run(1, "--", "sh", "-c", "exit 17").returncode == 17
        assert fence.run(1, "--", "sh", "-c", "kill -TERM $$").returncode == -signal.SIGTERM
        assert fence.run(1, "--", "no-such-program").returncode == 127
        assert fence.run(1, "--", "/").returncode == 126
        assert fence.run(1, "--", "cat", input="through").stdout == "through"
        process = subprocess.Popen(fence.command(fence.file, 2, "--", "sh", "-c", "trap 'exit 9' TERM; echo up; "
                                                 "while :; do read line || exit 8; done"),
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert process.stdout.readline() == b"up\n"
        process.terminate()
        process.stdin.close()
        assert process.wait(60) == 9
        process.stdout.close()


def test_others_wait_until_the_command_and_its_children_have_ended():
    with Fence() as fence:
        holder = subprocess.Popen(fence.command(fence.file, 6, "--", "sh", "-c", "exec 3<&0; (read line <&3) & echo up"),
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert holder.stdout.readline() == b"up\n"
        assert holder.wait(60) == 0  # its child has inherited the lock
        fence.refused(6, ["deadline_exceeded", "holds"], 7, "--wait", "0s")
        fence.refused(6, ["deadline_exceeded", "holds"], 7, "--wait", "100ms")
        waiting = subprocess.Popen(fence.command(fence.file, 7, "--", "sh", "-c", "echo through"), stdout=subprocess.PIPE)
        time.sleep(0.2)  # check that it keeps waiting
        assert waiting.poll() is None
        holder.stdin.close()
        assert waiting.wait(60) == 0
        holder.stdout.close()
        waiting.stdout.close()


CLOSES_ALL = "import os, sys; os.closerange(3, 1000); print('up', flush=True); sys.stdin.read()"


def test_a_command_that_closes_what_it_inherits_holds_the_fence_until_it_ends():
    with Fence() as fence:
        for token, end in ((6, "exits"), (7, "is killed")):
            holder = subprocess.Popen(fence.command(fence.file, token, "--", "/usr/bin/python3", "-c", CLOSES_ALL),
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            assert holder.stdout.readline() == b"up\n"
            fence.refused(6, ["deadline_exceeded", "holds"], 8, "--wait", "0s")
            fence.refused(6, ["deadline_exceeded", "holds"], 8, "--wait", "100ms")
            if end == "exits":
                holder.stdin.close()
            else:
                holder.kill()
            holder.wait(60)
            # The fence must be free as soon as the command's exit is observable.
            assert (end, fence.run(token, "--wait", "0s").returncode) == (end, 0)
            holder.stdout.close()


def test_what_waits_in_another_container_waits_no_longer_than_it_may():
    other = ["unshare", "--user", "--map-root-user", "--pid", "--fork", "--mount-proc"]
    if not shutil.which("unshare") or subprocess.run([*other, "true"], capture_output=True, check=False).returncode != 0:
        pytest.skip("namespaces do not work here")
    with Fence() as fence:
        holder = subprocess.Popen(fence.command(fence.file, 6, "--", "sh", "-c", "echo up; read line"),
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert holder.stdout.readline() == b"up\n"
        # The holder's pid does not exist there. A caller that assumes it has exited waits for the
        # lock.
        times = []
        for _ in range(3):
            begun = time.monotonic()
            fence.refused(6, ["deadline_exceeded", "holds"], 7, "--wait", "0s", before=other)
            times.append(time.monotonic() - begun)
        assert min(times) < 1.5, times
        holder.communicate(b"\n", timeout=60)
        assert fence.run(7, "--wait", "30s", before=other).returncode == 0


def keeper_of(pid):
    """The process that holds the fence beside the command `pid`."""
    for folder in Path("/proc").glob("[0-9]*"):
        try:
            if f"until process {pid} ends" in (folder / "cmdline").read_text():
                return int(folder.name)
        except OSError:
            pass  # it has just ended
    return None


def test_a_keeper_that_stands_still_is_waited_for_only_a_moment_longer():
    with Fence() as fence:
        holder = subprocess.Popen(fence.command(fence.file, 6, "--", "/usr/bin/python3", "-c", CLOSES_ALL),
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert holder.stdout.readline() == b"up\n"
        keeper = keeper_of(holder.pid)
        os.kill(keeper, signal.SIGSTOP)
        try:
            holder.communicate(timeout=60)
            begun = time.monotonic()
            fence.refused(6, ["deadline_exceeded", "holds"], 7, "--wait", "100ms")
            assert time.monotonic() - begun < 20
        finally:
            os.kill(keeper, signal.SIGCONT)
        assert fence.run(7, "--wait", "30s").returncode == 0


def test_a_fence_is_free_at_once_when_its_command_has_ended():
    with Fence() as fence:
        for token in range(1, 60):
            assert (token, fence.run(token, "--wait", "0s", "--", "true").returncode) == (token, 0)


def test_a_command_finds_no_child_and_no_stream_that_it_did_not_start_with():
    with Fence() as fence:
        script = "import os\ntry:\n os.wait()\nexcept ChildProcessError:\n print('none')"
        assert fence.run(5, "--", "/usr/bin/python3", "-c", script).stdout == "none\n"
        # The fence's keeper must not hold open a pipe that the command has closed.
        holder = subprocess.Popen(fence.command(fence.file, 5, "--", "sh", "-c", "exec >&-; read line"),
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert (holder.stdout.read(), holder.poll()) == (b"", None)
        holder.communicate(b"\n", timeout=60)


def test_in_a_terminal_a_command_reads_from_it_and_stops_and_goes_on():
    with Fence() as fence, Terminal() as terminal:
        terminal.type(f"{shlex.join(fence.command(fence.file, 5))} -- sed -u s/^/got-/")
        terminal.type("this")
        terminal.await_text("got-this")
        terminal.type("\x1a", end="")  # Ctrl-Z
        terminal.await_text("Stopped")
        assert fence.run(6, "--wait", "0s").returncode == 6
        terminal.type("fg")
        terminal.type("that")
        terminal.await_text("got-that")
        terminal.type("\x03", end="")  # Ctrl-C
        terminal.await_text(PROMPT)
        terminal.type("echo code $?")
        terminal.await_text("code 130")
        assert fence.run(6, "--wait", "0s").returncode == 0


def test_a_holder_that_is_killed_holds_no_more():
    with Fence() as fence:
        holder = subprocess.Popen(fence.command(fence.file, 5, "--", "sleep", "600"))
        await_condition(lambda: fence.run(5, "--wait", "0s").returncode == 6, 30, "the fence is held")
        holder.kill()
        holder.wait()
        assert fence.run(6, "--wait", "30s").returncode == 0


def test_what_a_waiting_limit_needs_does_not_reach_the_command():
    with Fence() as fence:
        script = "import signal, time; print(signal.getitimer(signal.ITIMER_REAL), signal.getsignal(signal.SIGALRM))"
        done = fence.run(5, "--wait", "30s", "--", "/usr/bin/python3", "-c", script)
        assert done.stdout == "(0.0, 0.0) 0\n"


def test_effects_of_many_at_once_come_in_growing_order():
    seed = random.randrange(2**32)
    print(f"seed {seed}")
    order = random.Random(seed)
    tokens = order.choices(range(1, 41), k=80)
    with Fence() as fence:
        log = fence.folder / "effects"
        # Write two lines, so that overlapping commands are detected.
        effect = f'echo "begin $BATON_TOKEN" >> {log}; echo "end $BATON_TOKEN" >> {log}'
        running, codes = [], []
        for token in tokens:
            running.append((token, subprocess.Popen(fence.command(fence.file, token, "--", "sh", "-c", effect),
                                                    stderr=subprocess.DEVNULL)))
            if len(running) >= 16:
                first, process = running.pop(order.randrange(len(running)))
                codes.append((first, process.wait(120)))
        codes += [(token, process.wait(120)) for token, process in running]
        lines = log.read_text().splitlines()
        passed = [int(line.split()[1]) for line in lines[::2]]
        assert lines == [f"{what} {token}" for token in passed for what in ("begin", "end")]
        assert passed == sorted(passed)
        assert sorted(passed) == sorted(token for token, code in codes if code == 0)
        assert {code for _, code in codes} <= {0, 4}
        assert passed[-1] == max(tokens)
        assert fence.highest() == max(tokens)
