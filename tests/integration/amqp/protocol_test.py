#!/usr/bin/python3
"""The cases that RabbitMQ passes too, with three managers."""
from doors import Doors
import queue_cases
from cases import run_cases
from protocol_cases import CASES, URLS

with Doors() as cluster:
    URLS += [cluster.url(door) for door in range(3)]
    run_cases([*CASES, *queue_cases.CASES])
