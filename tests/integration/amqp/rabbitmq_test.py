#!/usr/bin/python3
"""Runs the cases for `pika` and Celery against RabbitMQ, which shows that they ask for what it does."""
from rabbitmq import rabbitmq
import celery_cases
import protocol_cases
from cases import run_cases

STRICTER = "a_count_sees_what_the_connection_has_sent"  # RabbitMQ's count may overtake a publish.

with rabbitmq() as (url, folder), celery_cases.Worker(folder, url):
    protocol_cases.URLS += [url, url]
    run_cases([case for case in (*protocol_cases.CASES, *celery_cases.CASES) if case.__name__ != STRICTER])
