#!/usr/bin/python3
"""Writes one mean into means.db, unless a newer one is there.

    baton consume -q to-sink --exec ./sink.py
"""
import json
import os
import sqlite3
import sys

mean = json.load(sys.stdin)
film = os.environ["BATON_ORDER_KEY"]
offset = int(os.environ["BATON_TASK_NAME"].removeprefix("means@"))

with sqlite3.connect("means.db") as database:
    database.execute("CREATE TABLE IF NOT EXISTS means (film TEXT PRIMARY KEY, mean REAL, votes INTEGER, event INTEGER)")
    database.execute("""INSERT INTO means VALUES (?, ?, ?, ?)
                        ON CONFLICT (film) DO UPDATE SET mean = excluded.mean, votes = excluded.votes, event = excluded.event
                        WHERE excluded.event > event""", (film, mean["mean"], mean["votes"], offset))
