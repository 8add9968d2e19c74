"""Real agents for tests of an operator's commands, and a task that lets the test decide when it is handed over."""
from collections.abc import Iterator
from contextlib import contextmanager

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.waiting import await_condition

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
def running_agent(cluster: Cluster, name: str, queue: str, *flags: str) -> Iterator[AgentProcess]:
    """Starts an agent with two slots, and waits until it asks for tasks."""
    with AgentProcess(cluster, name, "-q", queue, "--slots", 2, "--allow", "shell", *flags) as agent:
        await_condition(lambda: any(row["name"] == name and row["queues"] for row in cluster.rows("agent", "ls")), 60, name)
        yield agent
        agent.terminate()
