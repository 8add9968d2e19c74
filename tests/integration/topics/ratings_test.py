"""docs/examples/ratings does what its page says, also while leaders die and the sink is wiped."""
import contextlib
import json
import os
import random
import re
import shlex
import shutil
import sqlite3
import subprocess
from collections import defaultdict
from collections.abc import Iterator

import pytest

from tests.harness.background import Background
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN, INTEGRATION
from tests.harness.topics import span
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched
from tests.integration.centers.manual import block_below
from tests.integration.operations.operator_tools import program

EXAMPLE = INTEGRATION.parents[1] / "docs/examples/ratings"
PAGE = (EXAMPLE / "README.md").read_text()
FILMS = ["Alien", "Amélie", "-30-", "8½", 'The "Human" Factor']


class Story:
    """The example's folder and workers, and the ratings that were published."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.folder = shutil.copytree(EXAMPLE, cluster.folder / "ratings")
        self.variables = {**os.environ, "PATH": f"{BIN.resolve()}:{os.environ['PATH']}", "BATON_MANAGER": cluster.addresses(),
                          "TMPDIR": str(self.folder)}
        self.ratings = [json.loads(line) for line in (EXAMPLE / "ratings.jsonl").read_text().splitlines()]
        self.ratings.append({"entity": "Alien", "payload": "5"})  # the page's last
        self.handler, self.sink = (Watched(name, cluster.folder / f"{name}.log") for name in ("handler", "sink"))

    def follow(self, heading: str) -> str:
        return subprocess.run(["bash", "-eo", "pipefail", "-c", block_below(heading, PAGE)], cwd=self.folder, env=self.variables,
                              check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout

    def start_workers(self) -> None:
        for worker, line in zip((self.handler, self.sink), block_below("Start the workers", PAGE).splitlines(), strict=True):
            if not worker.alive():
                worker.spawn(shlex.split(line.partition("&")[0]), cwd=self.folder, env=self.variables)

    def wipe_the_sink(self) -> None:
        self.sink.expect_exit(143)
        self.sink.terminate()
        self.follow("Wipe and replay")
        assert not (self.folder / "means.db").exists()
        self.start_workers()

    def rate(self, publisher: Background, draw: random.Random, count: int) -> None:
        new = [{"entity": draw.choice(FILMS), "payload": str(draw.randint(1, 5))} for _ in range(count)]
        self.ratings += new
        publisher.send(map(json.dumps, new))

    def stored(self) -> dict[str, tuple[float, int]]:
        with contextlib.suppress(sqlite3.OperationalError):
            with contextlib.closing(sqlite3.connect(f"file:{self.folder}/means.db?mode=ro", uri=True)) as database:
                return {film: (mean, votes) for film, mean, votes in database.execute("SELECT film, mean, votes FROM means")}
        return {}

    def await_votes(self, count: int) -> None:
        await_condition(lambda: sum(votes for _, votes in self.stored().values()) >= count, 3 * PATIENCE, f"{count} votes are stored")

    def check_means(self) -> None:
        self.await_votes(len(self.ratings))
        for topic, queue in (("ratings", "to-mean"), ("means", "to-sink")):
            self.cluster.topics.await_subscription(topic, queue, lag=0, unfinished=0, lost=0)
        stars = defaultdict(list)
        for rating in self.ratings:
            stars[rating["entity"]].append(int(rating["payload"]))
        assert self.stored() == {film: (sum(given) / len(given), len(given)) for film, given in stars.items()}
        assert self.cluster.topics.show("means")["end"] == len(self.ratings) + 1


@contextlib.contextmanager
def told() -> Iterator[Story]:
    """Follows the page up to the look at the database."""
    program("sqlite3")
    with Cluster(copies=3) as cluster:
        story = Story(cluster)
        story.follow("Set up")
        cluster.baton("queue", "set", "to-mean", "--lease", "3s")
        story.start_workers()
        story.follow("Publish ratings")
        assert story.follow("Query the database") == re.findall(r"```text\n(.*?)```", PAGE, re.S)[-1]
        yield story


def rate_through_mishaps(story: Story, victims: list[str], count: int) -> None:
    """Kills the leader of each of these topics in turn. FILMS lacks a film of the page, so only a replay brings that one back."""
    print("seed", seed := int(os.environ.get("BATON_SEED", 1)))
    cluster, draw, before = story.cluster, random.Random(seed), len(story.ratings)
    publisher = cluster.topics.in_background("publisher", "publish ratings --json-lines")
    for topic in victims:
        leader = cluster.topics.leader_of(topic)
        story.rate(publisher, draw, count)
        story.await_votes(len(story.ratings) - count + 1)
        with cluster.without(leader):
            story.rate(publisher, draw, count)
            story.wipe_the_sink()
            story.check_means()
    assert list(map(int, publisher.finish())) == span(before + 1, len(story.ratings))


def test_the_means_are_right_after_the_leader_was_killed_and_the_sink_wiped():
    with told() as story:
        rate_through_mishaps(story, ["ratings"], 5)
        story.cluster.topics.run("delete means Alien")
        await_condition(lambda: "Alien" not in (story.stored() or ["Alien"]), PATIENCE, "the sink has deleted the film")


@pytest.mark.slow
def test_no_rating_counts_twice_when_handlers_die_and_all_ratings_are_replayed():
    with told() as story:
        story.cluster.baton("queue", "set", "to-mean", "--max-attempts", 100)
        rate_through_mishaps(story, ["ratings", "means"] * 2, 15)
        publisher = story.cluster.topics.in_background("more", "publish ratings --json-lines")
        story.rate(publisher, random.Random(2), 30)
        for left in (25, 15, 5):
            story.await_votes(len(story.ratings) - left)
            story.handler.kill()
            story.start_workers()
        story.cluster.topics.run("seek ratings -q to-mean --to first")
        story.check_means()
        story.cluster.stop_and_verify()
