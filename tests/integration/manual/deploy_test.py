"""The pages on installing, on going to production, and on TLS and users work as typed."""
import re
import shutil
import subprocess
from dataclasses import replace

import pytest

from tests.harness.paths import BUILD, ROOT
from tests.integration.manual.builds import leave_builds
from tests.integration.manual.reader import SET_UP_HOST, Reader

HOSTS = ("h1", "h2", "h3")


def refusal(reader: Reader, command: str) -> str:
    code, printed = reader.machines.attempt(command)
    assert code, f"{command} succeeds: {printed}"
    return printed


def check_each_manager_works(reader: Reader, flags: str = "") -> None:
    for host in HOSTS:
        reader.run(f"echo {host} | baton produce -q orders.{host} --manager {host}:7101 {flags}")
        assert host in reader.run(f"baton consume -q orders.{host} -n 1")


def test_a_killed_manager_loses_and_repeats_no_task():
    with Reader("docs/guides/by-hand.md") as reader:
        reader.leave_to("copies/by_hand_test.py", "On several machines", blocks=2)
        printed = reader.follow()
        for pattern in (r"(?s)All there, none twice.*Stop it", r"^A .* down", "^demo "):
            assert re.search(pattern, printed, re.M), (pattern, printed)
        reader.wait_until("! pgrep baton")


@pytest.mark.slow
def test_the_programs_run_from_the_archive_and_from_a_build():
    with Reader("docs/guides/install.md") as reader:
        leave_builds(reader)
        subprocess.check_output([ROOT / "scripts/package.sh", "--tar", "--build", BUILD, "--output", reader.machines.folder / "baton"])
        reader.run("ln -s release/bin build/bin")
        assert "All there, none twice" in reader.follow("Other systems")
        reader.follow()
        reader.run("echo hello | baton-*/bin/baton produce -q first")


def replace_the_worker_by_its_unit(reader: Reader) -> None:
    """Runs the unit's command in the unit's directory and environment."""
    def setting(name: str) -> str:
        return " ".join(re.findall(f"^{name}=(.*)", reader.section("Run the worker as a service")[0].text, re.M))

    reader.run("kill $! && wait $!")
    reader.run("python3 -m venv --without-pip /srv/shop/venv && cp -r shop.py shop-login /srv/shop")
    if shutil.which("systemd-analyze"):
        assert "shop-worker" not in (printed := reader.run("systemd-analyze verify ./shop-worker.service")), printed
    reader.run(f"env -iC {setting('WorkingDirectory')} PYTHONPATH=$PYTHONPATH {setting('Environment')} {setting('ExecStart')} &")


@pytest.mark.slow
def test_the_production_cluster_survives_a_host():
    with Reader("docs/guides/production.md") as reader:
        leave_builds(reader)
        reader.run("touch build/baton_1_amd64.deb")
        for host in HOSTS:
            reader.machines.add_host(host)
        reader.follow()
        assert "overridden" not in reader.run("journalctl -u 'baton-*'", on="h1")
        replace_the_worker_by_its_unit(reader)
        reader.run("kill -9 $(cat /run/baton-*.pid)", on="h1")
        assert "user 8" in reader.run("python3 -c 'import shop; print(shop.welcome.send(user=8).result(timeout=120))'")


@pytest.mark.slow
def test_users_get_only_their_rights():
    with Reader("docs/guides/users.md") as reader:
        reader.start_cluster()
        reader.follow("Add a user for an application", "Share a cluster between teams")
        reader.run("cp shop.secret old.secret; echo 1 | baton produce -q billing.invoices --secret-file shop.secret")
        reader.run("baton secret add alice > alice.secret")
        reader.wait_until("baton queue ls --secret-file alice.secret | grep billing.invoices")
        assert "orders" not in reader.run("baton queue ls --secret-file alice.secret")
        # This replaces the unit's BindReadOnlyPaths. deployment/systemd_guest.py types the same block under the real systemd.
        reader.run("mkdir -p /etc/baton-agents/a1 /run/baton-login; mount --bind /etc/baton-agents/a1 /run/baton-login", on="h1")
        reader.follow()
        reader.wait_until("! baton whoami --secret-file old.secret")
        check_each_manager_works(reader, "--secret-file shop.secret")


@pytest.mark.slow
def test_a_plain_cluster_turns_on_tls():
    def follow_for_each_host(heading: str) -> None:
        for number in "123":
            for block in reader.section(heading):
                reader.type(replace(block, text=re.sub(r"(?<=\b[hcm])1\b", number, block.text)))
            check_each_manager_works(reader)

    with Reader("docs/guides/enable-tls.md") as reader:
        reader.run("baton cert init --center h1,h2,h3 --manager h1,h2,h3 --out certs && rm -r certs/h?/{center,manager}")
        reader.run("sed -i '/^tls-dir/d; s/^auth/insecure/' certs/h?/*.toml")
        for host in HOSTS:
            reader.run(f"{SET_UP_HOST} && systemctl start baton-center baton-manager@m{host[1]}", host)
        reader.run("rm -r certs; export BATON_MANAGER=h1:7101,h2:7101,h3:7101; echo early | baton produce -q kept")
        reader.follow("Create the certificates")
        follow_for_each_host("Accept both TLS and plain connections")
        reader.follow("Move the clients to TLS")
        follow_for_each_host("Require TLS and log-ins")
        reader.follow("Check that it worked")
        assert "early" in reader.run("baton consume -q kept -n 1")
        assert "unauthenticated" in refusal(reader, "BATON_TLS_DIR= baton queue ls")


@pytest.mark.slow
def test_certificates_are_renewed_fixed_and_replaced():
    with Reader("docs/runbooks/certificates.md") as reader:
        reader.start_cluster()
        reader.run("baton cert renew m1 --valid 10s --out certs && scp certs/h1/manager/* h1:/etc/baton/manager")
        reader.wait_until("baton whoami --manager h1:7101 |& grep 'certificate has expired'")
        reader.follow("Renew the certificates", "Check that it worked")
        reader.wait_until("baton whoami --manager h1:7101")

        refused = "(cd certs/admin; curl -s --cacert ca.crt --cert tls.crt --key tls.key https://h1:8080/metrics) | grep 'files_refused {}'"
        reader.run("cp /etc/baton/center/tls.key /etc/baton/manager", on="h1")
        reader.wait_until(refused.format(1))
        reader.follow("Fix files that a daemon refuses", "Check that it worked")
        reader.wait_until(refused.format(0))

        reader.run("mv certs/admin stolen")
        reader.follow("Replace a lost admin key")
        reader.run("baton whoami --tls-dir stolen")
        for block in reader.section("Replace the certificate authority"):
            reader.type(block)
            # The page says to go on only when the daemons have loaded the files.
            reader.wait_until(" && ".join(f"baton whoami --manager {host}:7101" for host in HOSTS))
        reader.follow("Check that it worked")
        reader.run("cp both.crt stolen/ca.crt")
        reader.wait_until("! baton whoami --tls-dir stolen")
        check_each_manager_works(reader)


@pytest.mark.slow
def test_a_refused_client_finds_its_error_and_is_let_in():
    with Reader("docs/runbooks/cannot-connect.md") as reader:
        reader.start_cluster()
        reader.run("baton user add shop --allow 'produce:orders.*' && baton secret add shop > shop.secret")
        reader.run("baton queue set mail --lease 1m")
        reader.run("baton cert init --center h1 --manager h1 --out other")
        reader.follow("Check the address", "Fix the TLS settings")
        for words, command in {
            "Connection refused": "baton whoami --manager h1:7102 --timeout 1s",
            "bad_frame": "baton whoami --manager h1:8080",
            "this is a center": "baton whoami --manager h1:10000",
            "only TLS": "BATON_TLS_DIR= baton whoami",
            "unable to get local issuer certificate": "baton whoami --tls-dir other/admin",
            "mismatch": "baton whoami --manager 10.0.0.1:7101",
            "this manager is not known as": "curl -s --fail-with-body --cacert trust/ca.crt -H 'Host: lb' https://h1:8080/",
            "without a secret": "baton whoami --tls-dir trust",
            "needs the right": "echo 1 | baton produce -q mail --secret-file shop.secret",
            "not_found": "baton queue show mail --secret-file shop.secret",
        }.items():
            assert f"| `{words}`" in (ROOT / reader.page).read_text(), words
            assert words in (printed := refusal(reader, command)), (words, printed)
        reader.follow("Fix the log-in or the rights", "Check that it worked")
        reader.run("echo 1 | baton produce -q mail --secret-file shop.secret")
        reader.run("cp shop.secret leaked; id=$(baton whoami --secret-file leaked | awk '/^secret/ { print $2 }')")
        reader.follow("Revoke a leaked secret", "Check that it worked")
        reader.wait_until("baton whoami --secret-file leaked |& grep 'the secret is not known'")
