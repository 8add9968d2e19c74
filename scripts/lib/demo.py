"""The commands of scripts/demo.sh."""
import argparse
import os
import shlex
import signal
import sys
from collections.abc import Callable
from pathlib import Path

from scripts.lib.demo_cluster import CENTERS, MANAGERS, PROCESSES, WORKERS, Demo, DemoError, number_from
from scripts.lib.demo_scenario import Scenario
from scripts.lib.demo_tasks import create, kinds
from tests.harness.waiting import wait_until


def start(cluster: Demo) -> None:
    port = number_from("BATON_DEMO_PORT", 8080, 65535)
    with cluster.locked():
        if (cluster.folder / "center").exists():
            raise DemoError("an earlier version left a demonstration with one center; `scripts/demo.sh stop` deletes it")
        running, is_new = cluster.running(), not cluster.folder.exists()
        missing = [name for name in PROCESSES if name not in running]
        cluster.state["bin"] = str(Path(os.environ["BATON_BIN"]).resolve())
        if not running:  # other programs may have taken the ports since
            cluster.state.update(address={}, http={})
        try:
            for name in missing:
                cluster.launch(name)
            if is_new:  # students kill workers more often than the default allows
                cluster.ask("queue", "set", "default", "--max-expiries", 1000, "--max-attempts", 3, "--ageing", 0)
                if not wait_until(lambda: [row["state"] for row in cluster.ask("shard", "ls")] == ["ok"] * len(MANAGERS)):
                    raise DemoError("the managers have not made their copies")
        except BaseException:
            if is_new:
                cluster.remove()
            raise
    print(f"Started {', '.join(missing)}." if missing else "The demonstration is already running.")
    if port and not running and not cluster.page().endswith(f":{port}"):
        print(f"Port {port} is not available, so the page has another one.")
    print(f"  page  {cluster.page()}/\n  REST  {cluster.page()}/api/v1\n  logs  {cluster.folder}")
    print("Try `scripts/demo.sh demo-scenario`, or follow docs/guides/tutorial.md. `scripts/demo.sh stop` ends it.")


def stop(cluster: Demo) -> None:
    with cluster.locked():
        running = cluster.running()
        cluster.remove()
    print("Stopped." if running else "The demonstration is not running.")


def create_task(cluster: Demo, kind: str, count: int, priority: int | None) -> None:
    with cluster.locked():
        priorities = [priority or (cluster.state["created"] + n) % 10 + 1 for n in range(count)]
        cluster.state["created"] += 0 if priority else count
        cluster.save()
    for task, its_priority in zip(create(cluster, kind, priorities), priorities):
        # Scripts get the bare id.
        print(f"{task}  {kind}, priority {its_priority}" if sys.stdout.isatty() else task)


def fail_worker(cluster: Demo, worker: str) -> None:
    with cluster.locked():
        pid = cluster.pid(worker)
        cluster.end(worker, signal.SIGKILL)
    print(f"Killed {worker}. The center will notice within 6 s." if pid else f"{worker} is already down.")


def recover_worker(cluster: Demo, worker: str) -> None:
    with cluster.locked():
        if cluster.pid(worker):
            cluster.ask("agent", "recover", worker)
        else:
            cluster.launch(worker)
    print(f"{worker} takes tasks again.")


def overload_worker(cluster: Demo, worker: str) -> None:
    if not cluster.pid(worker):
        raise DemoError(f"{worker} is down; `scripts/demo.sh recover-worker {worker[-1]}` starts it")
    cluster.ask("agent", "overload", worker)
    print(f"{worker} is overloaded. It gets nothing new, and its tasks of priority 5 and below migrate.")


def fail_center(cluster: Demo, center: str | None) -> None:
    if not center:
        require_service(cluster)
    name = center or cluster.ask("center", "status")[0]["name"]
    with cluster.locked():
        pid = cluster.pid(name)
        cluster.end(name, signal.SIGKILL)
    rest = "The other two are a majority." if cluster.has_majority() else "No majority is left, so no task can start."
    print(f"Killed {name}{'' if center else ', the leader'}. {rest}" if pid else f"{name} is already down.")


def fail_manager(cluster: Demo, manager: str) -> None:
    with cluster.locked():
        pid, page = cluster.pid(manager), cluster.page()
        cluster.end(manager, signal.SIGKILL)
    rest = "The others have its tasks." if cluster.has_majority(MANAGERS) else "No majority of the copies is left, so tasks wait."
    print(f"Killed {manager}. {rest}" if pid else f"{manager} is already down.")
    if cluster.page() != page and any(map(cluster.pid, MANAGERS)):
        print(f"It served the page. Another one is at {cluster.page()}/")


def recover_center(cluster: Demo, center: str | None) -> None:
    recover(cluster, center, CENTERS, "center")


def recover_manager(cluster: Demo, manager: str | None) -> None:
    recover(cluster, manager, MANAGERS, "manager")


def recover(cluster: Demo, one: str | None, names: tuple[str, ...], kind: str) -> None:
    with cluster.locked():
        missing = [name for name in ([one] if one else names) if not cluster.pid(name)]
        for name in missing:
            cluster.launch(name)
    print(f"Started {', '.join(missing)}." if missing else f"{one or f'Every {kind}'} is already running.")


def demo_scenario(cluster: Demo) -> None:
    states = {row["name"]: row["state"] for row in cluster.ask("agent", "ls")}
    for worker in WORKERS:
        if not cluster.pid(worker) or states.get(worker) not in ("idle", "busy"):
            recover_worker(cluster, worker)
    Scenario(cluster).run()


def status(cluster: Demo) -> None:
    details = dict(cluster.state["address"])
    if cluster.has_majority() and any(map(cluster.pid, MANAGERS)):
        details |= {row["name"]: f"{row['state'].upper()}, {row['running']} of {row['slots']} slots" for row in cluster.ask("agent", "ls")}
        details |= {row["name"]: f"{row['address']}, {row['role']}, {row['state']}" for row in cluster.ask("center", "ls")}
    for name in PROCESSES:
        pid, kind = cluster.pid(name), "center " if name in CENTERS else "manager " if name in MANAGERS else ""
        print(f"{kind + name:10} {f'pid {pid}' if pid else 'down':12} {details.get(name, '')}")
    require_service(cluster)
    for queue in cluster.ask("queue", "ls"):
        print(f"queue {queue['name']}:", ", ".join(f"{queue[state]} {state}" for state in ("ready", "claimed", "delayed", "done", "dead")))
    print(f"page {cluster.page()}/\nmetrics", *(f"http://{cluster.state['http'][name]}/metrics" for name in CENTERS if cluster.pid(name)))


def env(cluster: Demo) -> None:
    print(f'export PATH={shlex.quote(cluster.state["bin"])}:"$PATH" BATON_MANAGER={cluster.managers()} API={cluster.page()}/api/v1')


def require_service(cluster: Demo) -> None:
    if not cluster.has_majority():
        raise DemoError("no center leads, since most are down; `scripts/demo.sh recover-center` brings them back")
    if not any(map(cluster.pid, MANAGERS)):
        raise DemoError("all managers are down; `scripts/demo.sh recover-manager` brings them back")


def one_of(names: tuple[str, ...], kind: str) -> Callable[[str], str]:
    """Takes a name, its number, or the kind with either: c2, 2, center-2, manager-b."""
    def name(text: str) -> str:
        for number, one in enumerate(names, 1):
            if text.strip().removeprefix(kind).lstrip("-") in (one.lower(), str(number)):
                return one
        raise argparse.ArgumentTypeError(f"'{text}' is not a {kind}; use 1, 2 or 3, or {', '.join(names)}")
    return name


def up_to(highest: int) -> Callable[[str], int]:
    def number(text: str) -> int:
        if not 1 <= int(text) <= highest:
            raise argparse.ArgumentTypeError(f"{text} is outside 1 to {highest}")
        return int(text)
    return number


def main() -> None:
    parser = argparse.ArgumentParser("scripts/demo.sh")
    verbs = parser.add_subparsers(required=True, metavar="COMMAND")
    for command in (start, create_task, fail_worker, recover_worker, overload_worker, fail_center, recover_center, fail_manager,
                    recover_manager, demo_scenario, status, env, stop):
        verb = verbs.add_parser(command.__name__.replace("_", "-"))
        verb.set_defaults(run=command)
        if command in (fail_worker, recover_worker, overload_worker):
            verb.add_argument("worker", type=one_of(WORKERS, "worker"), metavar="N")
        if command in (fail_center, recover_center):
            verb.add_argument("center", nargs="?", type=one_of(CENTERS, "center"), metavar="N")
        if command is fail_manager:
            verb.add_argument("manager", type=one_of(MANAGERS, "manager"), metavar="N")
        if command is recover_manager:
            verb.add_argument("manager", nargs="?", type=one_of(MANAGERS, "manager"), metavar="N")
        if command is create_task:
            verb.add_argument("kind", nargs="?", default="addition", choices=kinds())
            verb.add_argument("--count", type=up_to(10000), default=1)
            verb.add_argument("--priority", type=up_to(10))
    arguments = vars(parser.parse_args([word.lower() for word in sys.argv[1:]]))
    run, cluster = arguments.pop("run"), Demo()
    if run not in (start, stop) and not cluster.running():
        raise DemoError("the demonstration is not running; `scripts/demo.sh start` starts it")
    if run in (recover_worker, overload_worker, demo_scenario):
        require_service(cluster)
    run(cluster, **arguments)


if __name__ == "__main__":
    for ending in (signal.SIGINT, signal.SIGTERM):
        signal.signal(ending, signal.default_int_handler)
    try:
        main()
        sys.stdout.flush()
    except KeyboardInterrupt:
        print("\nInterrupted. `scripts/demo.sh status` shows what is running.", file=sys.stderr)
        sys.exit(130)
    except BrokenPipeError:
        os._exit(141)
    except (DemoError, OSError) as error:
        sys.exit(f"error: {error}")
