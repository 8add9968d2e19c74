#!/usr/bin/python3
"""Four more clients print the same at Baton as at RabbitMQ, also if a manager dies between their two steps.

Each script in clients/ declares and publishes in its step `fill`, and consumes in its step `work`.
"""
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from doors import Doors, await_count, channel_at, fresh
from cases import run_cases
from operator_tools import PATIENCE, expect
from rabbitmq import rabbitmq

CLIENTS = {"aio_pika": [sys.executable, "aio_client.py"], "bunny": ["ruby", "bunny_client.rb"],
           "amqplib": ["node", "amqplib_client.mjs"], "amqp_tools": ["./tools_client.sh"]}


def story(command: list[str], first: str, second: str, between: Callable[[], object] = lambda: None) -> list[str]:
    def step(url: str, which: str) -> list[str]:
        printed = subprocess.check_output([*command, url, name, which], cwd=scripts, text=True, timeout=PATIENCE)
        return printed.replace(name, "NAME").splitlines()
    name = fresh("story")
    said = step(first, "fill")
    with channel_at(first) as channel:
        await_count(channel, name, 3)
    between()
    return said + step(second, "work")


def case_of(client: str) -> Callable[[], None]:
    def run() -> None:
        wanted = story(CLIENTS[client], rabbit, rabbit)
        assert len(wanted) > 5, wanted
        expect(story(CLIENTS[client], cluster.url(0), cluster.url(0)), wanted)
        expect(story(CLIENTS[client], cluster.url(0), cluster.url(1), lose_first_manager), wanted)
        cluster.start()
    run.__name__ = f"{client}_gets_the_answers_of_rabbitmq"
    return run


def lose_first_manager() -> None:
    cluster.managers[0].kill()


with rabbitmq() as (rabbit, folder), Doors() as cluster:
    scripts = shutil.copytree(Path(__file__).with_name("clients"), folder / "clients")
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts"], cwd=scripts, check=True)
    run_cases([case_of(client) for client in CLIENTS])
