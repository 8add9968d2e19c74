"""Follows the guide for Django."""
import pytest

from tests.harness.paths import CACHE
from tests.integration.manual.reader import Reader
from tests.integration.postgres.postgres_server import PROGRAMS

PYTHON = CACHE / "django/bin/python3"
pytestmark = [pytest.mark.slow, pytest.mark.skipif(not PYTHON.exists(), reason="needs Django 6 from conda-forge")]


def test_a_django_project_enqueues_directly_and_in_a_transaction():
    with Reader("docs/guides/django.md") as reader:
        as_nobody = f"unshare --map-user=nobody {PROGRAMS}"  # PostgreSQL refuses to run as root.
        reader.run(f"export PATH={PROGRAMS}:{PYTHON.parent}:$PATH PGHOST=/tmp PGDATA=/tmp/postgres")
        reader.run(f"{as_nobody}/initdb --no-sync -A trust -U root && {as_nobody}/pg_ctl start -o '-F -k /tmp'")
        reader.follow()
        reader.run(f"{as_nobody}/pg_ctl stop")  # Its shared memory would outlive the namespaces.
