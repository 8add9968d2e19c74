#!/usr/bin/python3
"""Writes one mean into means.db, or deletes it, unless a newer event has been there.

    baton consume -q to-sink --exec ./sink.py
"""
import json
import os
import sqlite3
import sys

film = os.environ["BATON_ORDER_KEY"]
offset = int(os.environ["BATON_TASK_NAME"].split()[0].removeprefix("means@"))
# A deleted film keeps a row without a mean, so that a late repetition of an older event cannot bring it back.
mean = {"mean": None, "votes": None} if os.environ["BATON_TOMBSTONE"] else json.load(sys.stdin)

with sqlite3.connect("means.db") as database:
    database.execute("CREATE TABLE IF NOT EXISTS films (film TEXT PRIMARY KEY, mean REAL, votes INTEGER, event INTEGER)")
    database.execute("CREATE VIEW IF NOT EXISTS means AS SELECT * FROM films WHERE mean IS NOT NULL")
    database.execute("""INSERT INTO films VALUES (?, ?, ?, ?)
                        ON CONFLICT (film) DO UPDATE SET mean = excluded.mean, votes = excluded.votes, event = excluded.event
                        WHERE excluded.event > event""", (film, mean["mean"], mean["votes"], offset))
