"""Real agents for tests of an operator's commands, and a task that lets the test decide when it is handed over."""
from collections.abc import Iterator
from contextlib import contextmanager

from agent_process import AgentProcess
from trio import Trio, await_condition

# Never ends. Once it is asked for a checkpoint, it saves one as soon as {file} exists.
SAVES_WHEN_ALLOWED = """
trap 'asked=yes' USR1
echo "10 begun" > "$BATON_PROGRESS_FILE"
while :; do
  if [ -n "$asked" ] && [ -e '{file}' ]; then echo "$BATON_TOKEN" > "$BATON_CHECKPOINT_FILE"; asked=; fi
  sleep 0.1
done
"""


@contextmanager
def running_agent(trio: Trio, name: str, queue: str, *flags: str) -> Iterator[AgentProcess]:
    """Starts an agent with two slots, and waits until it asks for tasks."""
    with AgentProcess(trio, name, "-q", queue, "--slots", 2, "--allow", "shell", *flags) as agent:
        await_condition(lambda: any(row["name"] == name and row["queues"] for row in trio.rows("agent", "ls")), 60, name)
        yield agent
        agent.terminate()
