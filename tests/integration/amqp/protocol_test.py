#!/usr/bin/python3
"""The cases that RabbitMQ passes too, with two managers."""
from doors import Doors
from cases import run_cases
from protocol_cases import CASES, URLS

with Doors(managers=2) as cluster:
    URLS += [cluster.url(0), cluster.url(1)]
    run_cases(CASES)
