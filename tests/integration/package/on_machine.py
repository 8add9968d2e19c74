#!/usr/bin/python3
"""Runs on the machine of scratch_root.py: installs the package, uses it, removes it.

Usage: on_machine.py PACKAGE. Knows nothing of a checkout; everything that it changes is thrown away with the machine.
"""
import os
import pwd
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

UNITS = Path("/usr/lib/systemd/system")
DOCS = Path("/usr/share/doc/baton")
BACKUPS = Path("/var/lib/baton-backups")


def run(*command: object, code: int = 0) -> str:
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=200, check=False,
                          env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})
    assert done.returncode == code, f"{' '.join(map(str, command))}: exit {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def daemons() -> list[str]:
    return [folder.name for folder in Path("/proc").glob("[0-9]*") if (folder / "comm").read_text().startswith("baton")]


def command_of(unit: str, instance: str, state: Path, **flags: str) -> tuple[list[str], str]:
    """Returns the command that systemd would run, and its user."""
    text = (UNITS / unit).read_text()
    variables = {"STATE_DIRECTORY": str(state), **flags}
    for line in re.findall(r"^Environment=(.*)$", text, re.MULTILINE):
        variables.update(word.split("=", 1) for word in shlex.split(line))
    words = []
    for word in re.search(r"^ExecStart=(.*)$", text, re.MULTILINE)[1].replace("%i", instance).split():
        whole = re.fullmatch(r"\$(\w+)", word)  # without braces it is split into words
        words += variables[whole[1]].split() if whole else [re.sub(r"\$\{(\w+)\}", lambda name: variables[name[1]], word)]
    return words, re.search(r"^User=(.*)$", text, re.MULTILINE)[1]


def the_links_of_the_docs_lead_somewhere() -> None:
    links = [file.parent / target for file in DOCS.rglob("*.md") for target in re.findall(r"\]\(([\w./@-]+)[#)]", file.read_text())]
    dead = [str(link) for link in links if not link.exists()]
    assert links and not dead, dead


def repeating_the_copy_of_the_docs_renews_the_certificates() -> None:
    for verb, page in (("init --center h1 --manager h1", "guides/production.md"), ("renew", "runbooks/certificates.md")):
        line = re.search(r"^.*cp -r.* /etc/baton.*", (DOCS / "docs" / page).read_text(), re.MULTILINE)[0]
        run("sh", "-ec", f"baton cert {verb} --out /tmp/certs; cd /tmp/certs; HOSTNAME=h1; {line}")
        for role in ("center", "manager"):
            run("diff", "-r", f"/tmp/certs/h1/{role}", f"/etc/baton/{role}")


def units_are_valid() -> None:
    said = run("systemd-analyze", "verify", UNITS / "baton-center.service", UNITS / "baton-manager@one.service",
               UNITS / "baton-agent@one.service", UNITS / "baton-outbox@one.service",
               UNITS / "baton-backup.service", UNITS / "baton-backup.timer")
    assert "baton" not in said, said


def agents_stop_before_the_daemons() -> None:
    """systemd stops units in the reverse of their order, and ignores an order that goes through an inactive unit."""
    def named(unit: str, key: str) -> set[str]:
        return set(" ".join(re.findall(rf"^{key}=(.*)$", (UNITS / unit).read_text(), re.MULTILINE)).split())

    for daemon in ("baton-center.service", "baton-manager@.service"):
        between = named(daemon, "Before") & named("baton-agent@.service", "After") & named("baton-agent@.service", "Wants")
        assert any((UNITS / unit).exists() for unit in between), f"nothing stops the agents before {daemon}"
    assert named("baton-agent@.service", "TasksMax") == {"infinity"}


def each_agent_has_a_user_that_systemd_takes() -> None:
    assert "%i" in command_of("baton-agent@.service", "one", Path("/nonexistent"), AGENT_FLAGS="")[1]
    run("systemctl", "enable", *(f"baton-agent@{name}" for name in ("a" * 19, "a" * 20, "a.example")))
    run("/var/lib/dpkg/info/baton.postinst", "configure", "0.3.0")
    chosen = {file.read_text() for file in Path("/etc/systemd/system").glob("baton-agent@*.d/*.conf")}
    assert len(chosen) == 2 and all(re.fullmatch(r"\[Service\]\nUser=[\w-]{1,31}\n", text) for text in chosen), chosen


def an_agent_takes_the_operators_flags() -> None:
    words, _ = command_of("baton-agent@.service", "one", Path("/nonexistent"), AGENT_FLAGS="--drain 1ms --work-dir /tmp/other")
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as agent:
        assert any("work_dir=/tmp/other" in line for line in agent.stderr), "the agent did not start"
        run("sh", "-c", "echo 'echo begun; sleep 600' | baton produce -q default --type SHELL > /tmp/id")
        with subprocess.Popen(["baton", "task", "logs", "-f", Path("/tmp/id").read_text().strip()], stdout=subprocess.PIPE) as log:
            log.stdout.readline()
            log.kill()
        agent.terminate()
        agent.communicate(timeout=60)  # The unit's own --drain is longer.


def the_scripts_obey_the_policy() -> None:
    """A stand-in for systemctl lists one running unit of each kind, and notes what it is told to do."""
    stand_ins = {Path("/usr/sbin/systemctl"): """case $1 in
        list-units) for word; do case $word in baton*) echo "$word loaded active" | sed 's/[*]/one/';; esac; done;;
        daemon-reload | is-active) ;;
        show) echo "look $4" >&2; rm /tmp/unready 2>/dev/null || grep -qx "$4" /tmp/ill && echo "not ready: disk" || echo "ready: leader";;
        try-restart) echo "$*"; grep -qx "$2" /tmp/ill || touch /tmp/unready; grep -x "$2" /tmp/breaks >> /tmp/ill; true;;
        *) echo "$*";;
    esac""", Path("/usr/sbin/sleep"): "", Path("/usr/sbin/policy-rc.d"): 'exit "$(cat /tmp/policy)"'}
    for path, script in stand_ins.items():
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)
    Path("/run/systemd/system").mkdir(parents=True)
    units = ["baton-center.service", "baton-manager@one.service", "baton-agent@one.service", "baton-outbox@one.service"]
    looks = [f"look {unit}" for unit in units]
    steps = [f"{step} {unit}" for unit in units for step in ("try-restart", "look", "look")]  # It needs a moment.
    stops = ["stop baton-backup.timer baton-backup.service", "stop baton-agent@one.service baton-outbox@one.service",
             "stop baton-manager@one.service baton-center.service baton-daemons.target"]
    for policy, ill, breaks, done in ((0, "", units[1], steps[:4] + [looks[1]] * 121 + stops), (0, "", "", steps + stops),
                                      (0, units[0], "", steps[:1] + steps[3:] + stops), (101, "", "", looks)):
        for name, text in (("policy", policy), ("ill", ill), ("breaks", breaks)):
            Path("/tmp", name).write_text(f"{text}\n")
        said = run("sh", "-c", "cd /var/lib/dpkg/info; exec 2>&1; ./baton.postinst configure 0.2.0 && ./baton.prerm remove")
        assert re.findall(r"^(?:try-restart|look|stop) .*", said, re.MULTILINE) == looks + done, said
        assert (f"{breaks} is not ready" if breaks else "baton center finalize") in said, said
    assert Path(re.search(r"/usr/share/doc/\S+", said)[0]).exists()
    Path("/run/systemd/system").rmdir()
    Path("/usr/sbin/sleep").unlink()


def start(unit: str, instance: str = "") -> subprocess.Popen:
    """Starts a unit with the flags that it comes with, as its user, who may write to its state directory."""
    state = Path("/var/lib/baton") / (f"manager-{instance}" if instance else "center")
    words, user = command_of(unit, instance, state)
    entry = pwd.getpwnam(user)
    assert entry.pw_uid != 0
    state.mkdir(parents=True)
    os.chown(state, entry.pw_uid, entry.pw_gid)
    daemon = subprocess.Popen(words, stderr=subprocess.PIPE, text=True, user=user, group=entry.pw_gid, extra_groups=[])
    said = []
    for line in daemon.stderr:
        said.append(line)
        if "listening" in line:
            return daemon
    raise AssertionError(f"{unit} did not start:\n{''.join(said)}")


def the_backup_needs_no_settings() -> None:
    words, user = command_of("baton-backup.service", "", BACKUPS)
    run("install", "-d", "-o", user, BACKUPS)
    run("setpriv", "--reuid", user, *words)
    run("baton", "backup", "verify", *BACKUPS.glob("2*"))


def units_work() -> None:
    center = start("baton-center.service")
    manager = start("baton-manager@.service", "one")
    done = run("sh", "-c", "echo hello | baton produce -q mail && baton consume -q mail -n 1")
    assert "hello" in done, done
    the_backup_needs_no_settings()
    an_agent_takes_the_operators_flags()
    for daemon in (manager, center):
        assert daemon.poll() is None, daemon.communicate()
        daemon.send_signal(signal.SIGTERM)
        said = daemon.communicate(timeout=30)[1]
        assert daemon.returncode == 0 and "audit violation" not in said, said


def main() -> None:
    package = sys.argv[1]
    run("dpkg", "--install", package)  # fails if a dependency is missing
    assert daemons() == [], "no daemon was started"
    the_links_of_the_docs_lead_somewhere()
    repeating_the_copy_of_the_docs_renews_the_certificates()
    units_are_valid()
    agents_stop_before_the_daemons()
    each_agent_has_a_user_that_systemd_takes()
    units_work()
    run("systemctl", "enable", "baton-center", "baton-manager@one", "baton-backup.timer")
    the_scripts_obey_the_policy()
    said = run("/usr/share/doc/baton/examples/main_job.py", "--limit", "40")
    assert "All there, none twice." in said, said
    run("dpkg", "--purge", "baton")
    assert not Path("/usr/bin/baton").exists() and not Path("/etc/default/baton").exists()
    assert not (left := run("find", "/etc/systemd", "-name", "baton-*")), left
    assert not Path("/etc/baton-agents").exists()
    assert any(Path("/var/lib/baton/center").iterdir()) and any(BACKUPS.iterdir()), "what was kept stays"
    print("installed, did the main job, removed; its data is kept")


main()
