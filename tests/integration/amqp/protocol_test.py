#!/usr/bin/python3
"""The cases that RabbitMQ passes too, with three managers."""
from tests.harness.cluster import Cluster
from tests.integration.amqp import queue_cases
from tests.integration.amqp.protocol_cases import CASES, URLS
from tests.integration.cases import run_cases

with Cluster(copies=3, amqp=True) as cluster:
    URLS += [cluster.amqp_url(door) for door in range(3)]
    run_cases([*CASES, *queue_cases.CASES])
