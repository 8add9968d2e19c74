"""The main job of scripts/run.sh succeeds, can be interrupted, cleans up, and supports --keep."""
import os
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

import pytest

from tests.harness.paths import BIN, ROOT
from tests.harness.waiting import await_condition
from tests.harness.watched import fail_with, reports_in

MAIN_JOB = (sys.executable, "-m", "scripts.lib.main_job")
# With --keep, but on free ports, since the default ones may be somebody else's.
# The clock stands still, as if every run began in the same second.
KEPT = ("import sys, time; from scripts.lib import main_job; time.strftime = lambda form: form.replace('%', ''); "
        "main_job.KEPT_PORTS.update(center={0}, A={0}, B={0}, C={0}); "
        "main_job.HTTP_PORTS.update(center=0, A={1}, B=0, C=0); sys.exit(main_job.run())")


class Job:
    """A run whose temporary and kept files are in a folder of its own."""

    def __init__(self, *command):
        self.scratch = tempfile.TemporaryDirectory(prefix="baton-test-")
        self.command = command
        self.process = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process is not None and self.process.poll() is None:
            self.process.kill()
            self.process.communicate()
        for pid in self.daemons():
            os.kill(pid, signal.SIGKILL)
        await_condition(lambda: not self.daemons(), 30, "the daemons are gone")
        with self.scratch:
            fail_with([report for log in Path(self.scratch.name).glob("state/baton/*.log") for report in reports_in(log, log.read_text())])

    def start(self):
        environment = {**os.environ, "BATON_BIN": str(BIN), "TMPDIR": self.scratch.name, "PYTHONDONTWRITEBYTECODE": "1",
                       "XDG_STATE_HOME": f"{self.scratch.name}/state"}
        # Use a new process group, as an interactive shell would. A job in the background of a script would inherit an ignored SIGINT.
        self.process = subprocess.Popen(["env", "--default-signal=INT", *map(str, self.command)], stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, text=True, env=environment, start_new_session=True)
        return self

    def finish(self, code):
        """Waits for the job to exit and returns (stdout, stderr)."""
        out, err = self.process.communicate(timeout=200)
        assert self.process.returncode == code, f"exit {self.process.returncode} instead of {code}:\n{out}{err}"
        return out, err

    def await_consumers(self):
        def consumers():
            return [words for pid, words in processes() if parent(pid) == self.process.pid and "consume" in words]

        await_condition(lambda: len(consumers()) == 2, 60, "both consumers run")
        return self

    def daemons(self):
        """The pids of processes that name our folder on their command line."""
        return [pid for pid, words in processes() if any(self.scratch.name in word for word in words)]

    def left_over(self):
        return os.listdir(self.scratch.name)

    def await_nothing_left(self, but=()):
        """A consumer that had to be killed leaves its files to its guardian, which needs a moment."""
        await_condition(lambda: not self.daemons() and self.left_over() == list(but), 30, "neither processes nor files are left")


def processes():
    """(pid, words of the command line) of all that run."""
    for folder in Path("/proc").iterdir():
        if folder.name.isdigit():
            try:
                words = (folder / "cmdline").read_bytes().decode(errors="replace").split("\0")
            except OSError:
                continue  # it has just ended
            yield int(folder.name), words


def parent(pid):
    try:
        return int(Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[1])
    except OSError:
        return 0


def test_forty_headers_are_all_there_and_none_twice():
    with Job(*MAIN_JOB, "--limit", 40) as job:
        out, _ = job.start().finish(0)
        assert re.search(r"^tasks pushed to A +40 ", out, re.M) and re.search(r"^together +40 ", out, re.M), out
        for what in ("missing", "done twice", "wrong results"):
            assert re.search(rf"^{what} +0\b", out, re.M), out
        assert out.partition("\nNext, ")[0].endswith("All there, none twice.\n"), out
        assert (job.daemons(), job.left_over()) == ([], [])


@pytest.mark.rig  # The commands use the default ports.
def test_the_output_is_short_and_ends_with_commands_that_work_as_typed(tmp_path):
    with Job(*MAIN_JOB, "--limit", 1) as job:
        out, err = job.start().finish(0)
    assert len((out + err).splitlines()) <= 25, out + err
    commands = re.findall(r"^  (.*)", out, re.M)
    assert out.endswith(f"{commands[-1]}\n"), out
    script = "\n".join([f"trap '{ROOT}/scripts/demo.sh stop; wait' EXIT", *commands])
    with open(tmp_path / "printed", "w") as printed:
        subprocess.run(["bash", "-ec", script], stdout=printed, cwd=tmp_path, timeout=120, check=True,
                       env={"PATH": "/usr/bin:/bin", "HOME": str(tmp_path), "BATON_BIN": str(BIN)})
    assert re.search(r"^hello$.*^Started c1", (tmp_path / "printed").read_text(), re.M | re.S)


def test_the_example_is_installed_with_exactly_the_modules_that_it_imports():
    loaded = subprocess.check_output([sys.executable, "-Sc", "import sys, scripts.lib.main_job; print(*sys.modules)"], text=True)
    installed = re.findall(r"\b(harness|rig)/([a-z]\w+)", (ROOT / "deploy/CMakeLists.txt").read_text())
    assert sorted(re.findall(r"\btests\.(\w+)\.(\w+)", loaded)) == installed


def test_broken_off_at_work_it_leaves_nothing():
    for number, code, flags in ((signal.SIGINT, 130, []), (signal.SIGTERM, 143, ["--all"])):
        with Job(*MAIN_JOB, *flags) as job:
            job.start().await_consumers().process.send_signal(number)
            _, err = job.finish(code)
            tasks = int(re.search(r"Pushing (\d+) tasks", err)[1])
            assert tasks > 2000 if flags else tasks == 2000, err
            assert "Traceback" not in err, err
            job.await_nothing_left()


def test_ctrl_c_in_a_shell_ends_run_sh_and_leaves_nothing():
    with Job(ROOT / "scripts/run.sh") as job:
        os.killpg(job.start().await_consumers().process.pid, signal.SIGINT)
        _, err = job.finish(130)
        assert "Traceback" not in err, err
        job.await_nothing_left()


def test_a_daemon_that_ends_or_logs_a_report_fails_the_job():
    with Job(*MAIN_JOB) as job:
        job.start().await_consumers()
        log, = Path(job.scratch.name).glob("*/center.log")
        with open(log, "a") as file:
            print("\n" * 100_000 + "ERROR audit violation index=7", file=file)  # beyond where the center goes on writing
        job.process.send_signal(signal.SIGINT)
        assert "center has failed:\nERROR audit violation" in job.finish(1)[1]
    with Job(*MAIN_JOB) as job:
        job.start().await_consumers()
        manager = os.pidfd_open(int(next(Path(job.scratch.name).glob("*/A.pid")).read_text()))
        signal.pidfd_send_signal(manager, signal.SIGKILL)
        assert select.select([manager], [], [], 30)[0], "A still runs"
        job.process.send_signal(signal.SIGINT)
        assert "A has failed" in job.finish(1)[1]


def test_what_a_broken_off_kept_run_left_does_not_disturb_the_next():
    other = socket.create_server(("127.0.0.1", 0))  # has the port of the page
    with other, Job(sys.executable, "-c", KEPT.format(0, other.getsockname()[1]), "--keep", "--limit", 300) as job:
        job.start().await_consumers().process.send_signal(signal.SIGINT)
        job.finish(130)
        job.await_nothing_left(but=["state"])
        out, err = job.start().finish(0)
        assert "All there, none twice." in out and "http://" not in out, out
        page, metrics = re.findall(r"http://127\.0\.0\.1:\d+/\S*", err)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        assert b"<html" in direct.open(page, timeout=30).read()
        assert b"baton_tasks_created_total" in direct.open(metrics, timeout=30).read()
        stop = re.search(r"^  (kill .*)$", out, re.M).group(1)
        assert len(job.daemons()) == 4
        subprocess.run(["sh", "-c", stop], check=True)
        await_condition(lambda: not job.daemons(), 30, "that stops it")


def test_taken_ports_are_named_in_one_sentence():
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        with Job(sys.executable, "-c", KEPT.format(port, 0), "--keep", "--limit", 1) as job:
            out, err = job.start().finish(1)
            assert (out, len(err.splitlines())) == ("", 1)
            assert f"listens on {port}" in err, err
