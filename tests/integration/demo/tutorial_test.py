"""Every command of the tutorial runs, in order and in one shell, and prints what the page shows."""
import re
import subprocess
import time

from tests.integration.demo.own_demo import ALL, ROOT, own_demo, step

# The tutorial tells its reader to repeat these until the output appears.
ONLY_LOOKS = re.compile(r"scripts/demo.sh status|baton (task (history|logs|ls|explain)|events|center (ls|status)|shard ls)|curl")
# How many processes a command ends.
ENDS = {"fail-worker $WORKER": 1, "fail-worker $n": 3, "demo-scenario": 1, "fail-center": 1, "fail-manager": 1, "demo.sh stop": ALL}


def steps_of(page: str) -> list[tuple[str, str]]:
    text = (ROOT / "docs/guides" / page).read_text()
    assert set(re.findall(r"^```(\w+)", text, re.M)) == {"console", "text"}, "commands belong into console blocks"
    blocks = re.findall(r"^```console\n(.*?)^```", text, re.S | re.M)
    return re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", "".join(blocks), re.M)


def type_into(shell: subprocess.Popen[str], command: str) -> tuple[int, str]:
    print(f"{{ {command}; }} < /dev/null; printf '\\n@exit %s\\n' $?", file=shell.stdin, flush=True)
    printed = ""
    for line in shell.stdout:
        if line.startswith("@exit "):
            return int(line.split()[1]), printed.strip()
        printed += line
    raise AssertionError(f"the shell ended at {command}: {printed}")


def test_both_languages_have_the_same_commands():
    assert steps_of("tutorial.md") == steps_of("tutorial.de.md")


def test_the_commands_print_what_the_tutorial_shows():
    steps = steps_of("tutorial.md")
    assert len(steps) > 40
    with own_demo(seconds=1), subprocess.Popen(["bash", "-u"], cwd=ROOT, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                               stderr=subprocess.STDOUT) as shell:
        for command, shown in steps:
            if "demo-scenario" in command:  # its tasks must still run when the worker is killed
                command = f"BATON_DEMO_SECONDS=20 {command}"
            pattern = re.compile(".*".join(map(re.escape, (shown.strip() or "…").split("…"))), re.S)
            deadline = time.monotonic() + 60
            while True:
                with step(ends=sum(count for words, count in ENDS.items() if words in command)):
                    code, printed = type_into(shell, command)
                if code == 0 and pattern.fullmatch(printed):
                    break
                assert ONLY_LOOKS.match(command) and time.monotonic() < deadline, f"{command}\nexit {code}: {printed}\nshown: {shown}"
                time.sleep(0.5)
