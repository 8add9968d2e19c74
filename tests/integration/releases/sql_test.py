"""Today's `baton archive` goes on in the tables that a release has filled, and its users' queries give the same rows.

tables.sql beside a release's data directories is what its `baton archive` had written of them. sql_* has the queries.
"""
import re
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.integration.postgres.postgres_server import PostgresServer
from tests.integration.releases.directories import DIRECTORIES, opened
from tests.integration.releases.levels import VERSIONS, folder_of

COLUMNS = "SELECT table_name, column_name, udt_name FROM information_schema.columns WHERE table_schema = 'baton' " \
          "AND table_name IN (SELECT tablename FROM pg_tables WHERE schemaname = 'baton')"


def start_over(server: PostgresServer, tables: str = "") -> None:
    server.run("SET client_min_messages = error; DROP SCHEMA IF EXISTS baton CASCADE;" + tables)


def archive_and_ask(cluster: Cluster, server: PostgresServer, queries: Path) -> None:
    cluster.baton("archive", "--once", "--timeout", "60s", "--postgres", server.url())
    asked = re.findall(r"^(SELECT[^;]*);\n((?:-- .*\n)+)", queries.read_text(encoding="utf-8"), re.MULTILINE)
    assert asked, f"nothing in {queries}"
    for query, rows in asked:
        found = server.run(query).splitlines()
        assert found == [row.removeprefix("-- ") for row in rows.splitlines()], f"{query}\ngives {found}"


@pytest.mark.parametrize("version", VERSIONS[1:])  # The first release had no archiver.
def test_old_tables_are_continued_and_new_ones_are_like_them(server, version):
    recording, queries = DIRECTORIES / version, folder_of("sql", version) / "queries.sql"
    start_over(server, (recording / "tables.sql").read_text(encoding="utf-8"))
    columns = set(server.rows(COLUMNS))
    answers = set(server.rows("SELECT * FROM baton.answers"))  # The user's own view of finished tasks.
    with opened(recording) as (cluster, _):
        archive_and_ask(cluster, server, queries)
        assert answers and answers <= set(server.rows("SELECT * FROM baton.answers"))
        assert columns <= set(server.rows(COLUMNS))
        start_over(server)
        archive_and_ask(cluster, server, queries)
        missing = columns - set(server.rows(COLUMNS))
        assert not missing, f"new tables have no {missing}"
