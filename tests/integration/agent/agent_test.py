"""`baton agent` with real daemons and processes. Each case has a queue of its own."""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.paths import ROOT
from tests.harness.waiting import await_condition
from tests.harness.worker import alive

MANUAL = ROOT / "docs/guides/agents.md"
# Writes its pid to $SHARED/TASK, and runs until $SHARED/TASK.end exists.
WAITS = 'f=$SHARED/$BATON_TASK_ID; echo $$ >> $f; until [ -e $f.end ]; do sleep 0.05; done; echo finished'

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def agent(cluster: Cluster, name: str, *flags: object) -> AgentProcess:
    """The agents "move-1" and "move-2" serve the queue "move"."""
    return AgentProcess(cluster, name, "-q", name.split("-")[0], "--env", f"SHARED={cluster.folder}", *flags,
                        variables={"SECRET": "hidden"})


def submit(cluster: Cluster, queue: str, payload: str, kind: str = "SHELL") -> str:
    return cluster.baton("produce", "-q", queue, "--file-per-task", "--max-attempts", 1, *(["--type", kind] if kind else []),
                         stdin=payload).strip()


def show(cluster: Cluster, task: str) -> dict:
    return cluster.rows("task", "show", task, "--timeout", "60s")[0]


def ended(cluster: Cluster, task: str) -> dict:
    return await_condition(lambda: (row := show(cluster, task))["state"] in ("done", "dead") and row, 60, f"{task} ends")


def run_all(cluster: Cluster, queue: str, payloads: list[str], kind: str = "SHELL") -> list[dict]:
    """Returns the row of each task when it has ended."""
    files = [cluster.folder / f"{queue}.{number}" for number in range(len(payloads))]
    for file, payload in zip(files, payloads):
        file.write_text(payload)
    tasks = cluster.baton("produce", "-q", queue, "--max-attempts", 1, "--type", kind, "--file-per-task", *files).split()
    return [ended(cluster, task) for task in tasks]


def log_of(cluster: Cluster, task: str) -> str:
    return cluster.baton("task", "logs", task)


def pids(cluster: Cluster, task: str, count: int = 1) -> list[int]:
    file = cluster.folder / task
    await_condition(lambda: file.exists() and len(file.read_text().split()) >= count, 60, f"{task} has begun")
    return [int(word) for word in file.read_text().split()]


def await_gone(processes: list[int]) -> None:
    await_condition(lambda: not any(map(alive, processes)), 60, f"{processes} are gone")


def finish(cluster: Cluster, task: str) -> dict:
    (cluster.folder / f"{task}.end").touch()
    return ended(cluster, task)


def test_every_executor_runs_its_tasks(cluster):
    (cluster.folder / "upper.sh").write_text("tr a-z A-Z")
    python = {"script": "import sys\r\nprint(sys.argv[1:], input())", "args": ["$a b", 2], "stdin": "in"}
    cases = [("SHELL", '\ufeff#!/bin/bash\r\nif [[ $BATON_TOKEN ]]; then\r\necho "[$SECRET$(ls -A)]"\r\nfi\r\n', "[]\n"),
             ("python_script", json.dumps(python), "['$a b', '2'] in\n"),
             ("COMPUTE", '{"operation":"addition","values":[10,20,30,40,50]}', "150"),
             ("EXEC", "typed", "TYPED"), ("", "untyped", "UNTYPED")]
    with agent(cluster, "types", "--exec", "sh upper.sh") as one:
        unserved = submit(cluster, "types", "true", "COBOL")
        tasks = [submit(cluster, "types", payload, kind) for kind, payload, _ in cases]
        results = [ended(cluster, task).get("result") for task in tasks]
        assert results == [result for *_, result in cases], results
        assert show(cluster, unserved)["state"] == "ready"
        assert "value 5 of 5: 150" in cluster.baton("task", "logs", tasks[2], "-o", "jsonl")
        await_condition(lambda: not list(one.work.glob("baton-task-*")), 60, "the tasks' folders are removed")


def test_each_failure_has_its_reason(cluster):
    cases = {"exit 3": "exit code 3", "kill -KILL $$": "killed by signal 9", '{"scrpt": "true"}': "refused: ",
             'echo reason my own > "$BATON_NACK_FILE"; false': "my own", "yes": "too much output",
             "for i in $(seq 30); do sleep 600 & done; wait": "too many processes",
             "python3 -c 'import mmap, os, time; m = mmap.mmap(-1, 24 << 20, mmap.MAP_PRIVATE); m[::4096] = b\"x\" * 6144;"
             " m.madvise(mmap.MADV_FREE); os.fork(); os.fork(); x = b\"x\" * (12 << 20); time.sleep(600)'": "out of memory",
             "python3 -c 'import time; x = b\"x\" * (64 << 20); time.sleep(600)'": "out of memory"}
    with agent(cluster, "fail", "--memory-limit", "48MiB", "--process-limit", 20, "--output-limit", "100KiB"), \
            agent(cluster, "slow", "--time-limit", "200ms"):
        tasks = {submit(cluster, "fail", script): reason for script, reason in cases.items()}
        tasks[submit(cluster, "slow", "trap 'exit 0' TERM; sleep 600 & wait")] = "time over"
        for task, reason in tasks.items():
            assert (row := ended(cluster, task)).get("reason", "").startswith(reason), (reason, row)
        assert "time over" in cluster.baton("task", "history", task)


def test_a_time_limit_is_kept_and_named(cluster):
    """The script would end within the shortest lease, so only a timer beside it can stop it."""
    def limited(queue: str, *flags: object) -> str:
        return cluster.baton("produce", "-q", queue, "--type", "SHELL", *flags, stdin="trap 'exit 0' TERM; sleep 3 & wait").strip()

    cluster.baton("queue", "set", "careful", "--on-uncertain", "hold", "--attempt-timeout", "200ms")
    twice = ["--attempt-timeout", "200ms", "--max-expiries", 2]
    by_command = limited("command", *twice)
    cluster.consume("command", 2, "--exec", "sh", code=4)
    with agent(cluster, "limit", "-q", "careful") as one:
        by_agent, held, total = limited("limit", *twice), limited("careful"), limited("limit", "--total-timeout", "900ms")
        for task in (by_agent, by_command):
            row = ended(cluster, task)
            assert (row.get("reason"), row["expiries"], row["failures"]) == ("timeout after 0.2 s", 2, 0), row
            attempts = cluster.rows("dead", "show", task)[0]["attempts"]
            assert [(one["outcome"], one["reason"]) for one in attempts] == [("expired", "timeout after 0.2 s")] * 2, attempts
        row = await_condition(lambda: (row := show(cluster, held))["state"] in ("held", "done") and row, 60, "it is held")
        assert (row["state"], row.get("reason")) == ("held", "timeout after 0.2 s"), row
        assert ended(cluster, total).get("reason", "").startswith("total timeout")
        await_condition(lambda: 'outcome=timed_out reason="timeout after 0.2 s"' in one.said(), 60, "the agent logs it")


def test_nothing_outlives_its_task_its_claim_or_its_agent(cluster):
    leaves = "(trap '' TERM; setsid env -i sleep 600 & echo $! >> $SHARED/$BATON_TASK_ID); "
    with agent(cluster, "left") as one:
        done, cancelled, orphaned = (submit(cluster, "left", leaves + rest) for rest in ("true", WAITS, WAITS))
        pids(cluster, cancelled, 2)
        cluster.baton("task", "cancel", cancelled)
        assert ended(cluster, done)["state"] == "done" and not alive(pids(cluster, done)[0])
        await_gone(pids(cluster, cancelled))
        assert all(map(alive, pids(cluster, orphaned, 2)))
        one.kill()
        await_gone(pids(cluster, orphaned))


def test_a_restarted_agent_kills_its_leftovers_and_no_stranger(cluster):
    script = "(setsid env -i sleep 600 & echo $PPID $! >> $SHARED/$BATON_TASK_ID); sleep 600"
    with agent(cluster, "crash", "--slots", 1) as one, subprocess.Popen(["cat"], stdin=subprocess.PIPE) as stranger:
        task = submit(cluster, "crash", script)
        guardian, leftover = pids(cluster, task, 2)
        notes = next(one.work.glob("baton-task-*")) / "processes"
        await_condition(lambda: notes.exists() and f"{leftover} " in notes.read_text(), 60, "it is noted")
        one.process.send_signal(signal.SIGSTOP)
        os.waitpid(one.process.pid, os.WUNTRACED)
        os.kill(guardian, signal.SIGKILL)
        one.kill()
        notes.write_text(notes.read_text() + f"{stranger.pid} 1\n")  # as if its pid had been a task's before
        assert alive(leftover)
        one.launch()
        one.await_said("killed the leftovers")
        await_gone([leftover])
        assert stranger.poll() is None and not notes.parent.exists()


def test_a_task_moves_with_the_checkpoint_that_it_was_asked_for(cluster):
    resume = '#!/bin/bash\ncat "$BATON_CHECKPOINT_FILE" && exit\ntrap true EXIT\n'
    save = 'echo asked > "$BATON_CHECKPOINT_FILE"'
    by_signal = f"{resume}trap '{save}' USR1; trap 'exit 0' TERM; {WAITS}"
    # It would end, or fail, if it or its `sleep` got the signal.
    by_file = resume + WAITS.replace("sleep 0.05", f'sleep 0.05 || exit; [ -e "$BATON_CHECKPOINT_REQUEST_FILE" ] && {save}')
    with agent(cluster, "move-1"):
        tasks = [submit(cluster, "move", script) for script in (by_signal, by_file)]
        old = [pids(cluster, task)[0] for task in tasks]
        with agent(cluster, "move-2"):
            for task, pid in zip(tasks, old):
                cluster.baton("task", "migrate", task, "--to", "move-2", "--wait", "60s")
                assert not alive(pid)
                row = ended(cluster, task)
                assert (row.get("result"), row["failures"], row["expiries"]) == ("asked\n", 0, 0), row


def test_a_signal_drains_and_a_second_one_ends(cluster):
    counts = re.search(r"```sh\n# count.sh\n(n=.*?)```", MANUAL.read_text(), re.DOTALL)[1].replace("-lt 1000", "-lt 10000")
    with agent(cluster, "drain-1") as first:
        movable = [submit(cluster, "drain", counts.replace("0.2", "0.05")),
                   submit(cluster, "drain", json.dumps({"operation": "addition", "values": [1] * 2000, "seconds": 600}), "COMPUTE")]
        stays = submit(cluster, "drain", WAITS)
        pids(cluster, stays)
        await_condition(lambda: all(show(cluster, task).get("checkpoint_bytes") for task in movable), 60, "checkpoints")
        with agent(cluster, "drain-2") as second:
            first.process.terminate()
            await_condition(lambda: all(show(cluster, task).get("consumer") == "drain-2" for task in movable), 60, "they move")
            assert finish(cluster, stays)["attempt"] == 1
            first.await_exit(0)
            await_condition(lambda: "continuing from" in cluster.baton("task", "logs", movable[1], "-o", "jsonl"), 60, "resumed")
            second.process.terminate()
            second.await_said("draining")
            second.process.terminate()
            second.await_exit(143)
            assert all((row["state"], row["failures"]) == ("ready", 0) for row in [show(cluster, task) for task in movable])


def test_mistakes_are_refused_with_their_cause(cluster):
    with agent(cluster, "lock") as one:
        named = ["--name", "other", "--work-dir", one.work]
        for flags, code, words in [(named, 4, "another agent uses"), ([], 2, "--name"), (["drian"], 2, "mean 'drain'"),
                                   ([*named, "--allow", "pyhton"], 2, "shell, python"), (["--slots", 2, "ls"], 2, "after 'ls'"),
                                   (["--name", "other", "--work-dir", one.log], 5, "Not a directory")]:
            done = subprocess.run(cluster.command("agent", *flags), capture_output=True, text=True, timeout=60, check=False)
            assert done.returncode == code and words in done.stderr and "cluster" not in done.stderr, done


def test_output_that_lags_behind_is_not_lost(cluster):
    with agent(cluster, "lag"):
        unflushed = submit(cluster, "lag", "python3 -c 'import os; print(1); os._exit(0)'")
        piped = submit(cluster, "lag", "#!/bin/bash\nexec > >(read -r line; read -r; sleep 0.02; echo $line); echo 2")
        results = [ended(cluster, task).get("result") for task in (unflushed, piped)]
        assert results == ["1\n", "2\n"], results


def test_a_slip_in_a_script_does_not_pass_for_success(cluster):
    cases = [("SHELL", "# old line ends\rexit 3\r", "exit code 3"), ("PYTHON_SCRIPT", "{'script': 'print(1)'}", "not valid JSON"),
             ("SHELL", '{"script": "true", "Arg": ["a"]}', "mean 'args'"), ("SHELL", '{"script": "exit 4", "owner": 1}', "exit code 4")]
    with agent(cluster, "slip"):
        reasons = {words: ended(cluster, submit(cluster, "slip", payload, kind)).get("reason", "") for kind, payload, words in cases}
        assert all(words in reason for words, reason in reasons.items()), reasons


def test_a_checkpoint_and_the_agent_outlive_the_work_directory(cluster):
    with agent(cluster, "gone") as one:
        task = submit(cluster, "gone", f'echo saved > "$BATON_CHECKPOINT_FILE"; {WAITS}; false')
        await_condition(lambda: show(cluster, task).get("checkpoint_bytes"), 60, "a checkpoint")
        one.work.rename(cluster.folder / "trash")
        assert (row := finish(cluster, task)).get("checkpoint_bytes") == 6, row
        assert ended(cluster, submit(cluster, "gone", "true"))["state"] == "done"


def test_an_agent_that_lost_its_name_ends_at_the_first_signal(cluster):
    with agent(cluster, "twin") as first:
        task = submit(cluster, "twin", WAITS)
        pids(cluster, task)
        first.process.send_signal(signal.SIGSTOP)
        second = agent(cluster, "twin-2")
        second.command[second.command.index("twin-2")] = "twin"
        with second:
            first.process.send_signal(signal.SIGCONT)
            first.await_said("task ended")
            first.process.terminate()
            first.await_exit(0)


def catches_usr1(pid: int) -> bool:
    return bool(int(re.search(r"SigCgt:\s*(\w+)", Path(f"/proc/{pid}/status").read_text())[1], 16) >> signal.SIGUSR1 - 1 & 1)


def test_only_programs_that_asked_get_the_request(cluster):
    folder = cluster.folder / "asked"
    folder.mkdir()
    node_waits = "setInterval(() => {}, 1000);"
    files = {
        "big": "# USR1 BATON_CHECKPOINT_FILE\n" * 100_000,
        "plain.php": "<?php if (false) posix_kill(1, SIGUSR1); sleep(600);",
        "own.php": "<?php pcntl_async_signals(true); pcntl_signal(SIGUSR1, fn() => touch('php.got')); touch('php.set');"
                   "while (true) sleep(1);",
        "own.js": f"process.chdir('/'); process.on('SIGUSR1', () => require('fs').writeFileSync('{folder}/node.got', ''));"
                  f"require('fs').writeFileSync('{folder}/node.set', ''); {node_waits}",
        "again.sh": 'if [ "$1" ]; then trap : USR1 EXIT; sleep 600; else trap : EXIT; timeout 600 bash "$0" worker; fi',
        "own.sh": "trap 'touch file.got' USR1; trap : EXIT; touch file.set; while :; do sleep 600 & wait; done",
        "library.py": "import signal\nsignal.signal(signal.SIGUSR1, lambda *_: open('python.got', 'w'))",
        "own.c": '#include <fcntl.h>\n#include <signal.h>\n#include <unistd.h>\nvoid got(int) { creat("compiled.got", 0600); }\n'
                 "int main() { signal(SIGUSR1, got); for (;;) pause(); }"}
    for name, text in files.items():
        (folder / name).write_text(text)
    subprocess.run(["g++", "-o", "own", "own.c"], cwd=folder, check=True)
    shutil.copy(shutil.which("dd"), folder)
    bash = "bash -c " + shlex.quote("trap true EXIT; {}; true")
    bystanders = ["rsync --bwlimit=1 big copy", "php plain.php big", "php -r 'sleep(600);'", "dd if=fifo", "./dd if=fifo",
                  f"node --inspect-port=0 -e '{node_waits}'", bash.format("false && kill -USR1 $$; sleep 600"),
                  bash.format(': "signal.SIGUSR1"; sleep 600'), bash.format(':\n: "sent USR1" --signal USR1; sleep 600'),
                  bash.format("sleep 600\n: # bootstrap prints on USR1"), bash.format("trap : HUP  # dd reports on USR1\nsleep 600"),
                  bash.format('trap "false --signal USR1 tool" HUP; sleep 600'),
                  bash.format('(trap "touch subshell.got" USR1; touch subshell.set; while :; do sleep 600 & wait; done)')]
    bystanders += [bash.format("sleep 600\n: # Python will trap SIGUSR1 and save"),
                   bash.format('sh -c "\ntrap : USR1\nwhile :; do sleep 600 & wait; done"'),
                   bash.format("timeout 600 bash <<X\ntrap : USR1\nsleep 600\nX\n:"),
                   bash.format('"$@"') + " entry sh -c 'trap : USR1; sleep 600'", "bash again.sh"]
    askers = [bash.format('trap "\ntouch lines.got\ntrap - HUP; true" USR1; bash -c "trap : USR1; touch lines.set; sleep 600" &'
                          'while :; do sleep 600 & wait; done'),
              "bash --noprofile own.sh", "php own.php", "node own.js", "./own", "python3 -c 'import library, time; time.sleep(600)'",
              "python3 -c 'import os, signal, time; signal.signal(10, lambda *_: child or open(\"forked.got\", \"w\"));"
              " child = os.fork(); open(\"forked.set\", \"w\"); time.sleep(600)'"]
    starts = "".join(f"{command} & echo $! >> $SHARED/$BATON_TASK_ID\n" for command in bystanders + askers)
    script = f"cd {folder}; mkfifo fifo; exec 3<> fifo; trap 'touch shell.got' USR1\n{starts}while :; do wait; done"
    with agent(cluster, "asked-1", "--env", f"PATH={os.environ['PATH']}"):
        task = submit(cluster, "asked", script)
        everyone = pids(cluster, task, len(bystanders + askers))
        await_condition(lambda: all(map(catches_usr1, everyone)) and len(list(folder.glob("*.set"))) == 6, 60, "handlers are set")
        with agent(cluster, "asked-2"):
            cluster.baton("task", "migrate", task, "--to", "asked-2", "--wait", "0s")
            wanted = {"shell", "php", "node", "python", "compiled", "subshell", "forked", "lines", "file"}
            await_condition(lambda: {file.stem for file in folder.glob("*.got")} == wanted, 60, "all that asked have got it")
            assert not (dead := [command for command, pid in zip(bystanders + askers, everyone) if not alive(pid)]), dead
            assert not (said := log_of(cluster, task).replace("--- attempt 1 ---\n", "")), said
            cluster.baton("task", "cancel", task)


def test_a_pool_moves_with_the_state_of_its_parent(cluster):
    script = """if 1:
        import multiprocessing, os, signal, sys, time
        checkpoint, state = os.environ["BATON_CHECKPOINT_FILE"], "of a worker"
        if os.path.exists(checkpoint):
            sys.exit(print(open(checkpoint).read()))
        def save(*_):
            print(state)
            with open(checkpoint, "w") as file:
                file.write(state)
        signal.signal(signal.SIGUSR1, save)
        with multiprocessing.get_context("fork").Pool(3) as pool:
            state = "of the parent"
            print(os.getpid(), file=open(os.environ["SHARED"] + "/" + os.environ["BATON_TASK_ID"], "w"), flush=True)
            while True:
                time.sleep(0.1)"""
    with agent(cluster, "pool-1"):
        task = submit(cluster, "pool", script, "PYTHON_SCRIPT")
        pids(cluster, task)
        with agent(cluster, "pool-2"):
            cluster.baton("task", "migrate", task, "--to", "pool-2", "--wait", "60s")
            assert (row := ended(cluster, task)).get("result") == "of the parent\n", row
            assert "of a worker" not in (log := log_of(cluster, task)), log


def test_a_script_runs_as_it_was_written(cluster):
    manager = "import multiprocessing, os\nmultiprocessing.Manager()\nprint(os.path.samefile(os.environ['TMPDIR'], '.'))"
    cases = {"\n  #!/bin/bash -e\nfalse\necho on": "exit code 1", '#!/usr/bin/env -S A="b  c" sh\necho "$A"': "b  c\n",
             '{"script": "echo $@", "args": [3.10, 1e3]}': "3.10 1e3\n", f"#!/usr/bin/env python3 -B\n{manager}": "True\n",
             "exec 2>&1\necho 1; echo 2 >&2; echo 3": "1\n2\n3\n",
             '[ "$1" ] || exec flock "$0" "$0" again; echo $1': "again\n", 'echo "$TMPDIR"; exit 1': "exit code 1",
             '{"script": "printf a", "env": {"A": 1}, "cwd": "/"}': "a"}
    with agent(cluster, "ip-10-0-1-23.eu-west-1.compute.internal") as one:
        rows = run_all(cluster, "ip", list(cases))
        assert [row.get("result") or row.get("reason") for row in rows] == list(cases.values()), rows
        assert re.search(r"\[baton: the field 'cwd' is ignored.*\n\[baton: the field 'env'", log := log_of(cluster, rows[-1]["id"])), log
        short = Path(log_of(cluster, rows[-2]["id"]).split()[-1]).parents[2]
        assert short.exists()
        one.kill()
        await_condition(lambda: not short.exists(), 60, "the link is removed")


def test_memory_that_a_task_does_not_hold_is_not_counted(cluster):
    os.mkfifo(fifo := cluster.folder / "vfork")
    # The child of the vfork shares the 30 MiB for as long as it waits for the pipe.
    script = f"""if 1:
        import mmap, os, tempfile
        freed = [mmap.mmap(-1, 8 << 20, flags=mmap.MAP_PRIVATE) for _ in range(5)]
        for pages in freed:
            pages.write(b"x" * len(pages))
            pages.madvise(mmap.MADV_FREE)
        held, file = b"x" * (30 << 20), tempfile.TemporaryFile(dir="/var/tmp")
        file.truncate(64 << 20)
        (mapped := mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ))[::4096]
        print("42.5% mapped", file=open(os.environ["BATON_PROGRESS_FILE"], "w"), flush=True)
        os.posix_spawn("/bin/true", ["true"], {{}}, file_actions=[(os.POSIX_SPAWN_OPEN, 0, "{fifo}", os.O_RDONLY, 0)])"""
    with agent(cluster, "held", "--memory-limit", "56MiB") as one:
        task = submit(cluster, "held", script, "PYTHON_SCRIPT")
        await_condition(lambda: "task ended" in one.said() or any(
            len(notes.read_text().splitlines()) == 2 for notes in one.work.glob("*/processes")), 60, "both are measured")
        assert "task ended" not in one.said(), one.said()
        await_condition(lambda: show(cluster, task).get("percent") == 42, 60, "the progress is saved")
        fifo.write_text("")
        assert (row := ended(cluster, task))["state"] == "done", row
        shared = "import mmap, time\nm = mmap.mmap(-1, 64 << 20)\nm[::4096] = bytes(1 << 14)\ntime.sleep(600)"
        headless = """if 1:
            import ctypes, threading, time
            def grow():
                while ") Z " not in open("/proc/self/stat").read():
                    time.sleep(0.01)
                held = b"x" * (64 << 20)
                time.sleep(600)
            threading.Thread(target=grow).start()
            ctypes.CDLL(None).pthread_exit(None)"""
        for row in run_all(cluster, "held", [shared, headless], "PYTHON_SCRIPT"):
            assert row["reason"].startswith("out of memory"), row


def test_what_was_cut_does_not_look_whole(cluster):
    # The script, what its log says, and whether its result is still JSON.
    cases = [("echo 1", None, True), ("printf [; seq -s, 99; printf ]", "is more than the 100", False),
             ("exec > >(printf [; sleep 600)", "outlasted", False), ("echo 1; exec >&-; seq 3 > >(sleep 600)", "outlasted", True)]
    cluster.baton("queue", "set", "cut", "--output-bytes", 100)
    with agent(cluster, "cut", "--result-type", "application/json", "-o", "jsonl") as one:
        rows = run_all(cluster, "cut", [f"#!/bin/bash\n{script}" for script, *_ in cases])
        await_condition(lambda: one.said().count('"writer_killed":true') == 2 and '"result_left_out"' in one.said(), 60, "rows")
    cluster.produce("cut", [cases[1][0], "printf [; while printf 0,; do sleep 0.1; done &"])
    printed = cluster.consume("cut", 2, "--result-type", "application/json", "--exec", 'eval "$(cat)"')
    assert [row.get("writer_killed") for row in printed] == [None, True], printed
    for row, (_, words, is_json) in zip(rows + [show(cluster, row["id"]) for row in printed], cases + cases[1:3], strict=True):
        remarks = re.findall(r"^\[baton: .*", log_of(cluster, row["id"]), re.MULTILINE)
        assert [words in remark for remark in remarks] == ([True] if words else []), (row, remarks)
        assert (row["state"], row.get("content_type")) == ("done", "application/json" if is_json else None), row
        assert (row.get("result_cut", False), row.get("writer_killed", False)) == (not is_json, words == "outlasted"), row
    # Such a queue discards output on purpose.
    cluster.baton("queue", "set", "mute", "--output-bytes", 0, "--keep", "all")
    with agent(cluster, "mute"):
        [row] = run_all(cluster, "mute", ["echo 1"])
    assert not row.get("result_cut") and "[baton: " not in log_of(cluster, row["id"]), row


def test_a_failed_command_is_known_by_its_last_error(cluster):
    cases = {"python3 -c 1/0": "exit code 1: ZeroDivisionError: division by zero", "echo fine; exit 1": "exit code 1",
             'echo "$0 $TMPDIR/a" >&2; exit 3': "exit code 3: script work/a",
             "echo retry > $BATON_NACK_FILE; printf 'a\\377\\n\\n' >&2; exit 2": "exit code 2: a\ufffd"}
    with agent(cluster, "why"):
        assert (reasons := [row["reason"] for row in run_all(cluster, "why", list(cases))]) == list(cases.values()), reasons


def test_a_stopped_program_has_the_kill_grace(cluster):
    # It notes SIGTERM, and outlasts a second program that only the default grace of 1 s ends.
    deaf = "trap 'touch $SHARED/$BATON_TASK_ID.told' TERM; " + WAITS
    with agent(cluster, "grace", "--kill-grace", "1h"), agent(cluster, "brisk"):
        tasks = [submit(cluster, "grace", deaf), submit(cluster, "grace", f"sh -c {shlex.quote(deaf)} &"), submit(cluster, "brisk", deaf)]
        stopped, left, brisk = (pids(cluster, task)[0] for task in tasks)
        cluster.baton("task", "cancel", tasks[0])
        await_condition(lambda: all((cluster.folder / f"{task}.told").exists() for task in tasks[:2]), 60, "SIGTERM")
        cluster.baton("task", "cancel", tasks[2])
        await_gone([brisk])
        assert alive(stopped) and alive(left)
        assert finish(cluster, tasks[1])["result"] == "finished\n"
    # The default of 10 s would let this command say that it has survived.
    task = cluster.baton("produce", "-q", "curt", "--attempt-timeout", "200ms", stdin="trap '' TERM; sleep 8; touch survived").strip()
    cluster.consume("curt", 1, "--exec", f"cd {cluster.folder} && sh", "--kill-grace", "100ms", code=4)
    assert show(cluster, task)["expiries"] == 1 and not (cluster.folder / "survived").exists()


def test_a_task_runs_once_although_manager_and_center_die(cluster):
    with agent(cluster, "outage") as one:
        task = cluster.baton("produce", "-q", "outage", "--type", "SHELL", stdin=WAITS, managers=cluster.addresses(1)).strip()
        pids(cluster, task)
        cluster.center.kill()
        cluster.managers[0].kill()
        one.await_said("task keeps running")
        (cluster.folder / f"{task}.end").touch()
        await_gone(pids(cluster, task))
        cluster.center.start()
        assert (ended(cluster, task)["result"], len(pids(cluster, task))) == ("finished\n", 1)
