"""The package helper skips installed packages, and campaigns report their outcome."""
import functools
import hashlib
import os
import re
import shutil
import stat
import subprocess
import tempfile
from pathlib import Path

import pytest

from tests.harness.paths import ROOT

SCRIPTS = ROOT / "scripts"

# Stand-ins for dpkg-query and apt-get: the test machine's own packages must not matter, nor change.
DPKG_QUERY = """#!/bin/sh
for last; do :; done
if [ "$last" = libraft-dev ]; then VERSION=$RAFT; else VERSION=9:99; fi
case " $INSTALLED " in *" $last "*) echo "installed $VERSION";; *) exit 1;; esac
"""
APT_GET = """#!/bin/sh
echo "$*" >> "$CALLS"
case " $*" in *" -s "*) printf '%s' "$SIMULATED"; exit;; esac
"$POLICY" >/dev/null 2>&1
echo "may services start: $?" >> "$CALLS"
exit "$APT_STATUS"
"""
APT_CACHE = """#!/bin/sh
for name; do
  case " $UNKNOWN " in *" $name "*) ;; *) printf '%s:\\n  Candidate: 9:99\\n' "$name";; esac
done
"""
SUDO = "#!/bin/sh\nexec \"$@\"\n"


class Machine:
    def __init__(self, folder):
        self.bin = folder
        self.calls = self.bin / "calls"
        self.calls.write_text("")
        for name, text in (("dpkg-query", DPKG_QUERY), ("apt-get", APT_GET), ("apt-cache", APT_CACHE),
                           ("sudo", SUDO), ("id", "#!/bin/sh\necho 1000\n")):
            (self.bin / name).write_text(text)
            (self.bin / name).chmod(stat.S_IRWXU)

        self.policy = self.bin / "policy"

    def shell(self, script, installed="", simulated="", apt_status=0, raft="99", unknown=""):
        environment = {**os.environ, "PATH": f"{self.bin}:{os.environ['PATH']}", "INSTALLED": installed.replace("|", " "),
                       "CALLS": str(self.calls), "SIMULATED": simulated, "POLICY": str(self.policy),
                       "APT_STATUS": str(apt_status), "RAFT": raft, "UNKNOWN": unknown}
        source = f"set -euo pipefail; source {SCRIPTS}/lib/packages.sh; baton_policy={self.policy}; "
        return subprocess.run(["bash", "-c", source + script], capture_output=True, text=True, env=environment, check=False)

    def publish(self, site, suite, origin, version):
        """Makes a repository with libraft-dev, and returns the line for apt's sources."""
        folder = self.bin / site / "dists" / suite
        (folder / "main/binary-all").mkdir(parents=True)
        index = f"Package: libraft-dev\nVersion: {version}\nArchitecture: all\nFilename: x.deb\nSize: 1\n".encode()
        (folder / "main/binary-all/Packages").write_bytes(index)
        (folder / "Release").write_text(f"Origin: {origin}\nCodename: {suite}\nDate: Sat, 10 Jun 2023 00:00:00 UTC\n"
                                        f"NotAutomatic: {'yes' if 'backports' in suite else 'no'}\n"
                                        f"SHA256:\n {hashlib.sha256(index).hexdigest()} {len(index)} main/binary-all/Packages\n")
        return f"deb file:{self.bin}/{site}/ {suite} main\n"

    def debian(self):
        return (self.publish("debian", "bookworm", "Debian", "0.15.0-1"),
                self.publish("debian", "bookworm-backports", "Debian Backports", "0.22.1-1~bpo12+1"))

    def install_raft(self, sources, unfetched=""):
        """Asks the real apt, with a root of its own. Prints what would be installed. Also returns the sources that were added."""
        for name in ("apt-get", "apt-cache"):
            (self.bin / name).unlink(missing_ok=True)
        root = Path(tempfile.mkdtemp(dir=self.bin))
        for folder in ("etc/apt/sources.list.d", "var/lib/apt/lists/partial", "var/cache/apt"):
            (root / folder).mkdir(parents=True)
        (root / "conf").write_text(f'Dir "{root}/"; Dir::State::status "/dev/null"; Acquire::AllowInsecureRepositories "true";\n')
        own, added = root / "etc/apt/sources.list", root / "etc/apt/sources.list.d/baton.list"
        own.write_text(sources)
        done = self.shell(f"""export APT_CONFIG={root}/conf; baton_backports={added}; apt update >&2; echo '{unfetched}' >>{own}
                              exec 3>&1; apt_install() {{ echo "$*" >&3; }}; install_packages build""",
                          installed=" ".join(self.shell("packages_for build").stdout.split()), raft="0.15.0-1")
        return done, added.read_text() if added.exists() else None


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


def test_sections_do_not_mix(machine):
    run = machine.shell("packages_for run").stdout.split()
    build = machine.shell("packages_for build").stdout.split()
    test = machine.shell("packages_for test").stdout.split()
    assert run == ["python3"]
    assert "clang-22" in build
    assert "clang-22" not in test
    assert "chromium" in test
    assert "chromium" not in build


def test_every_script_that_configures_installs_what_a_build_needs_first(machine):
    scripts = [path for path in SCRIPTS.rglob("*.sh") if "cmake --preset" in path.read_text()]
    assert {"release.sh", "build.sh"} <= {path.name for path in scripts}
    for path in scripts:
        before, after = path.read_text().split("cmake --preset ", 1)
        assert ("install_packages build" if after.startswith("release") else "install_packages build build-tests") in before, path
        assert "install_toolchain" in before, path


@pytest.mark.parametrize("targets, tests", [("baton_product", "OFF"), ("baton_product baton_sim", "ON")])
def test_a_release_build_configures_the_tests_only_for_a_test_program(machine, targets, tests):
    done = machine.shell(f"""cd {machine.bin}; source {SCRIPTS}/lib/release.sh; source() {{ :; }}; scripts/lib/build.py() {{ :; }}
                          install_toolchain() {{ :; }}; install_node() {{ :; }}
                          cmake() {{ echo "$*" >>"$CALLS"; }}; build_release {targets}""")
    assert done.returncode == 0, done.stderr
    assert f"-DBUILD_TESTING={tests}" in machine.calls.read_text()
    assert ("librabbitmq-dev" in machine.calls.read_text()) == (tests == "ON")


def test_nothing_is_asked_when_nothing_is_missing(machine):
    done = machine.shell("install_packages run", installed="python3")
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")
    assert machine.calls.read_text() == ""


def test_what_is_missing_is_installed_without_removing_anything(machine):
    done = machine.shell("install_packages run")
    assert done.returncode == 0, done.stderr
    installs = [call for call in machine.calls.read_text().splitlines() if "install" in call and " -s " not in f" {call} "]
    assert len(installs) == 1
    assert "--no-remove" in installs[0]
    assert installs[0].endswith("python3")


@pytest.mark.parametrize("status", [0, 100])
def test_no_service_may_start_while_packages_are_installed_and_nothing_stays_behind(machine, status):
    done = machine.shell("install_packages run", apt_status=status)
    assert done.returncode == status, done.stderr
    said = [call for call in machine.calls.read_text().splitlines() if call.startswith("may services start")]
    assert said and all(call.endswith(": 101") for call in said), said
    assert not machine.policy.exists()


def test_postgresql_is_installed_without_a_server_of_its_own(machine):
    setting = machine.bin / "createcluster.d/baton.conf"
    done = machine.shell(f"baton_no_database={setting}; apt() {{ cat {setting} >>$CALLS; }}; install_packages test")
    assert done.returncode == 0, done.stderr
    assert "create_main_cluster = false" in machine.calls.read_text()
    assert not setting.exists()


@pytest.mark.parametrize("status", [0, 100])
def test_the_output_of_apt_is_shown_only_if_it_fails(machine, status):
    done = machine.shell(f"""export TMPDIR={machine.bin}; apt() {{ echo Unpacking; echo debconf >&2; return {status}; }}
                             install_packages run""")
    assert (done.returncode, done.stdout) == (status, "")
    if status:
        assert re.search("Unpacking\ndebconf\n.*error: apt-get could not install python3", done.stderr, re.DOTALL)
    else:
        assert done.stderr == "Installing 1 packages: python3\n"
    assert not list(machine.bin.glob("*.log"))


@pytest.mark.parametrize("status", [0, 100])
def test_only_the_services_of_newly_installed_servers_are_disabled(machine, status):
    done = machine.shell("""installed_packages() { if [[ -s $CALLS ]]; then echo kmod; echo new; fi; echo old; }
                         disable_services() { echo "disabled $*."; }; install_servers run""", apt_status=status)
    assert done.returncode == status, done.stderr
    assert "disabled new." in done.stderr


def test_a_policy_that_was_there_before_stays(machine):
    machine.policy.write_text("#!/bin/sh\nexit 102\n")
    machine.policy.chmod(stat.S_IRWXU)
    assert machine.shell("install_packages run").returncode == 0
    assert "may services start: 102" in machine.calls.read_text()
    assert "exit 102" in machine.policy.read_text()


def test_a_release_build_goes_on_when_node_cannot_be_installed(machine):
    done = machine.shell(f"""cd {SCRIPTS.parent}; source scripts/lib/release.sh
                          source() {{ :; }}; cmake() {{ :; }}; scripts/lib/build.py() {{ echo built; }}
                          install_toolchain() {{ :; }}; node() {{ echo v18.20.4; }}; micromamba() {{ false; }}
                          build_release baton_product""",
                         installed=" ".join(machine.shell("packages_for build build-tests run").stdout.split()))
    assert (done.returncode, done.stdout) == (0, "built\n"), done.stderr
    assert "everything works but the page" in done.stderr


def test_a_package_that_is_too_old_comes_from_the_backports_beside_the_machines_own_source(machine):
    own, backports = machine.debian()
    done, added = machine.install_raft(machine.publish("other", "bookworm-security", "Debian", "0.15.0-1") + own)
    assert (done.returncode, done.stdout, added) == (0, "libraft-dev/bookworm-backports\n", backports), done.stderr


def test_every_user_can_read_the_added_source(machine, request):
    request.addfinalizer(functools.partial(os.umask, os.umask(0o077)))
    machine.install_raft(machine.debian()[0])
    assert [stat.S_IMODE(path.stat().st_mode) for path in machine.bin.rglob("baton.list")] == [0o644]


def test_it_waits_while_another_program_updates_the_package_lists(machine):
    done = machine.shell("""apt() { [[ -z $UNKNOWN ]] || { echo "E: Could not get lock"; return 100; }; }
                         sleep() { UNKNOWN=; }; install_packages run""", unknown="python3")
    assert done.returncode == 0, done.stderr
    assert "Waiting for it" in done.stderr


def test_a_failed_update_is_named_before_the_packages_that_it_hides(machine):
    done = machine.shell("install_packages run", unknown="python3", apt_status=100)
    assert re.search("could not update its package lists.*\nerror: ", done.stderr)


@pytest.mark.parametrize("name", ["libraft-dev/bookworm-backports", "libraft-dev"])
def test_no_source_is_added_if_the_machine_has_the_backports_or_needs_none(machine, name):
    sources = "".join(machine.debian()) if "backports" in name else machine.publish("debian", "trixie", "Debian", "0.22.1-1")
    done, added = machine.install_raft(sources)
    assert (done.returncode, done.stdout, added) == (0, f"{name}\n", None), done.stderr


def test_a_vendors_source_for_debian_12_is_not_asked_for_backports(machine):
    own, backports = machine.debian()
    done, added = machine.install_raft(machine.publish("vendor", "bookworm", "Vendor", "0.1") + own)
    assert (done.returncode, added) == (0, backports), done.stderr


def test_backports_that_are_configured_but_not_fetched_are_not_added_again(machine):
    done, added = machine.install_raft(*machine.debian())
    assert (done.returncode, done.stdout, added) == (0, "libraft-dev/bookworm-backports\n", None), done.stderr


def test_a_mirror_without_backports_leaves_the_sources_as_they_were(machine):
    done, added = machine.install_raft(machine.publish("mirror", "bookworm", "Debian", "0.15.0-1"))
    assert (done.returncode, done.stdout, added) == (1, "", None), done.stderr
    assert "gives no bookworm-backports" in done.stderr


def test_a_machine_without_a_source_for_debian_12_is_told_what_is_too_old(machine):
    done, _ = machine.install_raft(machine.publish("debian", "other", "Debian", "0.15.0-1"))
    assert done.returncode == 1
    assert re.search(r"only older versions.*\n  libraft-dev, version 0.22.1\n.*docs/guides/install.md", done.stderr)


@pytest.mark.parametrize("unknown, wanted", [("", "libboost1.81-dev"), ("libboost1.81-dev", "libboost-dev")])
def test_boost_is_installed_under_the_name_that_the_system_has(machine, unknown, wanted):
    assert machine.shell("install_packages build", unknown=unknown).returncode == 0
    assert {word for word in machine.calls.read_text().split() if "boost" in word} == {wanted}
    assert "boost" not in machine.shell("missing_packages build", installed=wanted).stdout


def test_all_that_a_system_lacks_is_named_before_anything_is_installed(machine):
    done = machine.shell("install_packages build", unknown="clang-22 amqp-specs")
    assert done.returncode == 1
    assert re.search(r":\n  amqp-specs\n  clang-22\n.*docs/guides/install.md", done.stderr)
    assert "install" not in machine.calls.read_text()


@pytest.mark.parametrize("lack, why", [("command() { false; }", "no apt-get"), ("sudo() { false; }", "cannot install")])
def test_without_apt_or_the_right_to_use_it_the_packages_are_named(machine, lack, why):
    done = machine.shell(f"{lack}; install_packages run")
    assert (done.returncode, machine.calls.read_text()) == (1, "")
    assert re.search(rf"{why}.*\n  python3\n.*docs/guides/install.md", done.stderr)


def test_a_conflict_is_named_and_nothing_is_done(machine):
    done = machine.shell("install_packages run", simulated="Remv libboost1.74-dev [1.74]\n")
    assert done.returncode != 0
    assert "would remove: libboost1.74-dev" in done.stderr
    assert [call for call in machine.calls.read_text().splitlines() if "-s " not in call] == []


# A fake test program that has one scenario in its first part and fails on request.
RECOVERY_TEST = """#!/bin/sh
case "a clean restart" in *"$BATON_RECOVERY_ONLY"*) one=1;; *) one=0;; esac
case "$BATON_RECOVERY_PART" in 0/*) ;; *) one=0;; esac
echo "every step    scenarios operations     reads   crashes    nested    errors read errors violations   seconds"
echo "figures: payload   $one         10         0         4         0         6           0          0       1.0"
exit "${BROKEN:-0}"
"""
DAMAGE_TEST = "#!/bin/sh\necho \"stride $BATON_DAMAGE_STRIDE\"\nexit \"${BROKEN:-0}\"\n"


class Campaigns:
    def __init__(self, folder):
        self.bin = folder
        for name, text in (("store_recovery_test", RECOVERY_TEST), ("trio_recovery_test", RECOVERY_TEST),
                           ("damage_test", DAMAGE_TEST)):
            (self.bin / name).write_text(text)
            (self.bin / name).chmod(stat.S_IRWXU)

    def dev(self, *arguments, broken=0, scripts=SCRIPTS):
        environment = {**os.environ, "BATON_BIN": str(self.bin), "BROKEN": str(broken)}
        return subprocess.run([scripts / "dev", *arguments], capture_output=True, text=True, env=environment, check=False)


@pytest.fixture
def campaigns(tmp_path):
    return Campaigns(tmp_path)


def test_every_step_sums_its_processes(campaigns):
    done = campaigns.dev("every-step", "--jobs", "3", "--stride", "7", "--only", "payload")
    assert done.returncode == 0, done.stderr
    assert re.search(r"(?m)^payload +1 +30 ", done.stdout)
    assert "of each 7 operations one was visited" in done.stdout


def test_every_step_fails_with_one_of_its_processes(campaigns):
    assert campaigns.dev("every-step", "--jobs", "2", broken=3).returncode == 1


def test_every_step_that_took_no_step_is_no_success(campaigns):
    done = campaigns.dev("every-step", "--jobs", "2", "--scenario", "a clean retsart")
    assert done.returncode == 1
    assert "no such scenario: 'a clean retsart'" in done.stderr


@pytest.mark.parametrize("arguments", [("--only", "typo"), ("--jobs", "0"), ("--strid", "2")])
def test_every_step_refuses_what_it_does_not_know(campaigns, arguments):
    done = campaigns.dev("every-step", *arguments)
    assert (done.returncode, done.stdout) == (2, "")
    assert "what " in done.stderr


def test_damage_ends_with_1_however_much_was_missed(campaigns):
    done = campaigns.dev("damage", "--stride", "9")
    assert (done.returncode, done.stdout) == (0, "stride 9\n")
    assert campaigns.dev("damage", broken=7).returncode == 1


def test_a_find_of_the_fuzzer_is_repeated_with_its_limits(campaigns):
    scripts = shutil.copytree(SCRIPTS, campaigns.bin / "scripts")
    (campaigns.bin / "tests/fuzz").mkdir(parents=True)
    shutil.copy(ROOT / "tests/fuzz/CMakeLists.txt", campaigns.bin / "tests/fuzz")
    fuzzer = campaigns.bin / "build/fuzz/bin/fuzz_typed_texts"
    fuzzer.parent.mkdir(parents=True)
    fuzzer.write_text("#!/bin/sh\necho Test unit written to oom-1\nexit 71\n")
    fuzzer.chmod(stat.S_IRWXU)
    done = campaigns.dev("fuzz", "--no-build", "typed_texts", "1", scripts=scripts)
    assert "repeat it with: build/fuzz/bin/fuzz_typed_texts -rss_limit_mb=512 -timeout=5 oom-1\n" in done.stderr


def test_a_checkout_that_git_refuses_is_not_called_shallow(campaigns):
    script = f"git init -q; source {SCRIPTS}/lib/old_programs.sh; GIT_TEST_ASSUME_DIFFERENT_OWNER=1 build_programs_of 0.2.0"
    environment = {"PATH": os.environ["PATH"], "HOME": str(campaigns.bin), "GIT_CONFIG_NOSYSTEM": "1"}
    done = subprocess.run(["bash", "-c", script], cwd=campaigns.bin, capture_output=True, text=True, env=environment, check=False)
    assert done.returncode == 1
    assert "dubious ownership" in done.stderr
    assert "shallow" not in done.stderr
