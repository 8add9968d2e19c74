#!/usr/bin/python3
"""Adds one rating to its film's mean. Safe to repeat, and to run twice at once.

    baton consume -q to-mean --exec ./mean.py
"""
import json
import os
import subprocess
import sys

NOT_FOUND = 3

rating = int(sys.stdin.read())
film = os.environ["BATON_ORDER_KEY"]
offset = int(os.environ["BATON_TASK_NAME"].removeprefix("ratings@"))

got = subprocess.run(["baton", "topic", "get", "-o", "json", "--", "means", film], capture_output=True, text=True)
if got.returncode == NOT_FOUND:
    read_at, old = 0, {"stars": 0, "votes": 0, "counted_to": 0}
elif got.returncode == 0:
    event = json.loads(got.stdout)
    read_at, old = event["offset"], json.loads(event["payload"])
else:
    sys.exit(got.stderr)

if offset > old["counted_to"]:
    stars, votes = old["stars"] + rating, old["votes"] + 1
    new = {"mean": stars / votes, "stars": stars, "votes": votes, "counted_to": offset}
    # After a conflict or an unknown outcome the task fails, and its next attempt reads again.
    publish = ["baton", "topic", "publish", "means", f"--entity={film}", f"--if-offset={read_at}"]
    sys.exit(subprocess.run(publish, input=json.dumps(new), text=True).returncode)
