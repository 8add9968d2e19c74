"""Drives an interactive shell in a terminal: typing, reading, Ctrl-C, Ctrl-Z and closing the window."""
import fcntl
import os
import pty
import select
import signal
import subprocess
import termios
import time
from collections.abc import Sequence

PROMPT = "ready> "


class Terminal:
    """with Terminal() as terminal: a bash with job control; or any other command that leads its session."""

    def __init__(self, command: Sequence[str] = ("bash", "--norc", "--noprofile", "-i")) -> None:
        self.text = ""
        self._keyboard, screen = pty.openpty()
        self.process = subprocess.Popen(command, stdin=screen, stdout=screen, stderr=screen, start_new_session=True,
                                        env={**os.environ, "PS1": PROMPT, "TERM": "dumb"},
                                        preexec_fn=self._lead)
        os.close(screen)

    @staticmethod
    def _lead() -> None:
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)
        for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTSTP):
            signal.signal(number, signal.SIG_DFL)  # whatever the test itself was started with

    def __enter__(self) -> "Terminal":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
        try:
            self.process.wait(20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def type(self, keys: str, end: str = "\n") -> None:
        os.write(self._keyboard, (keys + end).encode())

    def await_text(self, wanted: str, seconds: float = 30) -> str:
        """Reads until `wanted` appears and returns the text before it. Keeps the rest for the next
        call."""
        deadline = time.monotonic() + seconds
        while wanted not in self.text:
            readable, _, _ = select.select([self._keyboard], [], [], max(0.0, deadline - time.monotonic()))
            assert readable, f"no {wanted!r} within {seconds} s: {self.text!r}"
            self.text += os.read(self._keyboard, 4096).decode(errors="replace")
        before, _, self.text = self.text.partition(wanted)
        return before

    def close(self) -> None:
        """Closes the terminal, which sends SIGHUP to its processes."""
        if self._keyboard >= 0:
            os.close(self._keyboard)
            self._keyboard = -1
