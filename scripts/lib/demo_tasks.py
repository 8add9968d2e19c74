"""The kinds of tasks that the demonstration creates."""
import json

from scripts.lib.demo_cluster import Demo, task_seconds

VALUES = [10, 20, 30, 40, 50]
SHELL = r"""step=$(cat "$BATON_CHECKPOINT_FILE" 2>/dev/null || echo 0)
while [ "$step" -lt 5 ]; do
  sleep "$1"
  step=$((step + 1))
  printf '\033[32mstep %s of 5\033[0m\n' "$step" >&2
  echo "$((step * 20)) step $step of 5" > "$BATON_PROGRESS_FILE"
  echo "$step" > next && mv next "$BATON_CHECKPOINT_FILE"
done
echo "counted to $step"
"""
PYTHON = """import json, os, pathlib, sys, time
checkpoint = pathlib.Path(os.environ["BATON_CHECKPOINT_FILE"])
squares = json.loads(checkpoint.read_text()) if checkpoint.exists() else []
for n in range(len(squares) + 1, 6):
    time.sleep(float(sys.argv[1]))
    squares.append(n * n)
    print(n, "squared is", n * n, file=sys.stderr)
    pathlib.Path(os.environ["BATON_PROGRESS_FILE"]).write_text(f"{n * 20} square {n} of 5")
    pathlib.Path("next").write_text(json.dumps(squares))
    os.replace("next", checkpoint)
print(squares)
"""


def kinds() -> dict[str, tuple[str, object]]:
    """The type and payload of each kind."""
    seconds = task_seconds()
    return {
        **{name: ("COMPUTE", {"operation": name, "values": VALUES, "seconds": seconds})
           for name in ("addition", "multiplication", "average")},
        "long": ("COMPUTE", {"operation": "addition", "values": list(range(1, 301)), "seconds": 600}),
        "shell": ("SHELL", {"script": SHELL, "args": [str(seconds / 5)]}),
        "python": ("PYTHON_SCRIPT", {"script": PYTHON, "args": [str(seconds / 5)]}),
        "failing": ("SHELL", {"script": "echo 'this task always fails' >&2; exit 3"}),
    }


def create(cluster: Demo, kind: str, priorities: list[int]) -> list[str]:
    """Creates one task for each priority, and returns their ids."""
    task_type, payload = kinds()[kind]
    lines = [json.dumps({"payload": json.dumps(payload), "type": task_type, "name": kind, "priority": one}) for one in priorities]
    return [row["id"] for row in cluster.ask("produce", "-q", "default", "--json-lines", stdin="\n".join(lines))]
