"""The consumers of `exactly_once.py --agents`: agents that are drained, stopped, killed and paused in turn."""
import itertools
import signal
import threading

from tests.integration.exactly_once.consumers import QUEUE, Consumers

AGENT_LEASE_SECONDS = 6


class Agents(Consumers):
    # Every tenth task takes 2 s and saves checkpoints, so that it can migrate.
    DELAY = ('case "$task" in *7) n=$(cat "$BATON_CHECKPOINT_FILE" || echo 0); while [ $n -lt 10 ]; do n=$((n + 1)); '
             'echo $n > "$TMPDIR/n"; mv "$TMPDIR/n" "$BATON_CHECKPOINT_FILE"; sleep 0.2; done;; esac')

    def arguments(self, number: int) -> list[object]:
        return ["agent", "--name", f"agent-{number}", "-q", QUEUE, "--work-dir", self.cluster.folder / f"agent-{number}",
                "--env", "LIFE", "--env", "DELIVERIES", "--slots", 12, "--drain", "5s"]

    def disturb(self, stop: threading.Event) -> None:
        """Runs beside the faults of the daemons, so that even a short run has every kind."""
        faults = [self._drain_by_hand, self._drain_by_signal, lambda _: self.kill_one(),
                  lambda _: self.pause_one(stop, AGENT_LEASE_SECONDS + 3)]
        for fault in itertools.cycle(faults):
            if stop.wait(1):
                return
            fault(stop)

    def _drain_by_hand(self, stop: threading.Event) -> None:
        name = f"agent-{self.rng.randrange(len(self._threads))}"
        self.drains += "draining" in self.cluster.baton("agent", "drain", name, code=None)
        stop.wait(1)
        self.cluster.baton("agent", "recover", name, "--timeout", "60s", code=None)

    def _drain_by_signal(self, _: threading.Event) -> None:
        if process := self._choose():
            self._end(process, signal.SIGTERM)
            self.drains += 1
