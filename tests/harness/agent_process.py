"""A `baton agent` in the background of a cluster."""
from __future__ import annotations

import os

from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition
from tests.harness.watched import START_SECONDS, Watched


class AgentProcess(Watched):
    """A context manager that runs an agent in the cluster's folder and waits until it is ready."""

    def __init__(self, cluster: Cluster, name: str, *flags: object, managers: str | None = None,
                 variables: dict[str, str] | None = None) -> None:
        super().__init__(name, cluster.folder / f"{name}.log")
        self.work = cluster.folder / f"{name}.work"
        self.command = cluster.command("agent", "--name", name, "--work-dir", self.work, *flags, managers=managers)
        self._variables = {**os.environ, **(variables or {})}

    def __enter__(self) -> AgentProcess:
        self.launch()
        try:
            self.await_said(" ready name=")
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        self.kill()
        if kind is not None:
            print(f"---- last words of {self.name}\n{self.said()[-3000:]}")

    def launch(self) -> None:
        self.spawn(self.command, cwd=self.log.parent, env=self._variables)

    def await_said(self, words: str) -> None:
        await_condition(lambda: words in self.said() or self.process.poll() is not None, START_SECONDS,
                        f"{self.name} says {words!r}")
        assert words in self.said(), self.said()
