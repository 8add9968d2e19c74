"""The queries that judge a rig's cluster."""
import time

from tests.harness.protocol import broker
from tests.integration.python_client.baton_client import BatonError, Connection, ConnectionLost, Consumer

PAGE = 1000


class Asker:
    """Queries a cluster through any manager that answers. Raises NoAnswer after `seconds`."""

    def __init__(self, addresses, seconds=30):
        self.addresses = addresses
        self.seconds = seconds
        self._connection = None

    def close(self):
        if self._connection:
            self._connection.close()
            self._connection = None

    def ask(self, **query):
        deadline = time.monotonic() + self.seconds
        turn = 0
        while True:
            try:
                if not self._connection:
                    self._connection = Connection(self.addresses[turn % len(self.addresses)], 3)
                return self._connection.query(**query)[0]
            except (ConnectionLost, BatonError, OSError) as broken:
                self.close()
                turn += 1
                if time.monotonic() > deadline:
                    raise NoAnswer(f"{query}: {broken}") from broken
                time.sleep(0.03)

    def managers(self):
        return list(self.ask(manager_list=broker.ManagerList()).managers.manager)

    def queue(self, name):
        """Returns the queue's row, or None if it does not exist."""
        page = self.ask(queue_list=broker.QueueList(prefix=name, limit=10)).queues
        return next((row for row in page.queue if row.name == name), None)

    def task(self, task):
        return self.ask(task_show=broker.TaskShow(task=task)).task

    def tasks(self, queue, state):
        """All tasks of a queue in a state."""
        found, cursor = [], ""
        while True:
            page = self.ask(task_list=broker.TaskList(queue=queue, state=state, limit=PAGE, cursor=cursor)).tasks
            found += page.task
            cursor = page.next
            if not cursor:
                return found

    def center(self):
        return self.ask(center_status=broker.CenterStatus()).center


def all_reported(asker, managers):
    """Returns whether all managers are up and have reported all their tasks."""
    # Until a manager has registered again, the ledger shows its state before the restart.
    if not all(manager.alive() and " registered " in manager.said() for manager in managers):
        return False
    rows = asker.managers()
    return len(rows) == len(managers) and all(row.up and row.lag == 0 for row in rows)


def drain(address, queue, seconds):
    """Claims everything that is ready, without finishing it: {task: payload}. One session takes 1,024."""
    taken = {}
    deadline = time.monotonic() + seconds
    while True:
        connection = Connection(address, seconds)
        try:
            consumer = Consumer(queue, 1024, 60000)
            consumer.attach(connection, seconds)
            before = len(taken)
            while len(taken) - before < 1024:
                claim = consumer.claim(0.0) or consumer.claim(0.15)
                if claim is None:
                    break
                taken[claim.task] = claim.payload
            # Include grants that are still in flight.
            taken.update((claim.task, claim.payload) for claim in consumer.end_wait())
            if len(taken) - before < 1024:
                return taken
        finally:
            connection.close()
        if time.monotonic() > deadline:
            raise NoAnswer(f"more than {len(taken)} tasks are ready in {queue}")


class NoAnswer(Exception):
    """The cluster did not answer in time."""
