"""demo-scenario: five tasks, a worker that fails and comes back, and a narrator who reads the event feed."""
import signal
import time
from collections.abc import Callable
from typing import Any

from scripts.lib.demo_cluster import WORKERS, Demo, DemoError
from scripts.lib.demo_tasks import create

PRIORITIES = [2, 10, 4, 8, 6]
SILENCE_MAX = 300  # seconds without any event in the cluster


class Scenario:
    def __init__(self, cluster: Demo) -> None:
        self.cluster = cluster
        self.began = time.monotonic()
        self.cursor = str(cluster.ask("center", "status")[0]["index"] + 1)
        self.names: dict[str, str] = {}    # by task id
        self.holders: dict[str, str] = {}  # of the tasks that run
        self.ends: dict[str, str] = {}

    def say(self, sentence: str) -> None:
        print(f"{time.monotonic() - self.began:5.1f} s  {sentence}", flush=True)

    def show(self, task: str) -> dict[str, Any]:
        return self.cluster.ask("task", "show", task)[0]

    def tell(self, event: dict[str, Any]) -> None:
        if event["kind"] == "agent":
            self.say(f"The center sees that {event['consumer']} is {event['cause']}.")
        task = event.get("task")
        if task not in self.names or event["from"] == event["to"]:
            return
        name, holder = self.names[task], self.holders.pop(task, None)
        if event["to"] == "claimed":
            self.holders[task] = event["consumer"]
            info = self.show(task)
            resumes = info["attempt"] > 1 and info.get("checkpoint_bytes")
            self.say(f"{name} continues on {event['consumer']} from its checkpoint at {info.get('percent') or 0} %." if resumes
                     else f"{name} starts on {event['consumer']}.")
        elif event["to"] == "done":
            self.ends[task] = "done"
            self.say(f"{name} is done on {holder}: {self.cluster.ask('task', 'result', task)[0]['result']}.")
        elif event["to"] in ("dead", "cancelled", "held", "quarantined"):
            self.ends[task] = event["to"]
            self.say(f"{name} is {event['to']}.")
        elif holder:
            self.say(f"{name}: the lease of {holder} has run out." if event["cause"] == "expired"
                     else f"{name} leaves {holder} ({event['cause']}).")

    def tell_until(self, condition: Callable[[], object]) -> None:
        """Also returns when all tasks have ended."""
        heard = time.monotonic()
        while len(self.ends) < len(self.names) and not condition():
            time.sleep(0.2)
            for event in self.cluster.ask("events", "--from", self.cursor):
                self.cursor, heard = event["cursor"], time.monotonic()
                self.tell(event)
            if time.monotonic() - heard > SILENCE_MAX:
                raise DemoError(f"nothing happens; `baton task explain {min(self.names.keys() - self.ends.keys())}` says why")

    def fail_and_recover(self, worker: str) -> None:
        lost = [task for task, holder in self.holders.items() if holder == worker]
        try:
            self.cluster.load()
            self.cluster.end(worker, signal.SIGKILL)
            self.say(f"kill -9 {worker}, in the middle of its work. Its claims last until their lease of 6 s is over.")
            self.tell_until(lambda: all(self.holders.get(task) != worker for task in lost))
        finally:  # also after Ctrl-C
            with self.cluster.locked():
                if self.cluster.has_majority() and not self.cluster.pid(worker):
                    self.cluster.launch(worker)
                    self.say(f"{worker} is started again.")

    def run(self) -> None:
        tasks = create(self.cluster, "addition", PRIORITIES)
        self.names = {task: f"Task {task} (priority {priority})" for task, priority in zip(tasks, PRIORITIES)}
        self.say(f"Five tasks add up 10, 20, 30, 40 and 50. Watch them at {self.cluster.page()}/")
        victim = None

        def one_is_halfway() -> bool:
            nonlocal victim
            task = next((task for task, holder in self.holders.items() if holder in WORKERS), None)
            if task and (self.show(task).get("percent") or 0) >= 40:
                victim = self.holders[task]
            return victim is not None

        self.tell_until(one_is_halfway)
        if victim:
            self.fail_and_recover(victim)
        self.tell_until(lambda: False)
        self.say(f"{list(self.ends.values()).count('done')} of 5 tasks are done. `baton task history ID` shows every step.")
