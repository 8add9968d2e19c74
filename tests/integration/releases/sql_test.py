#!/usr/bin/python3
"""Today's `baton archive` goes on in the tables that a release has filled, and its users' queries give the same rows.

tables.sql beside a release's data directories is what its `baton archive` had written of them. sql_* has the queries.
"""
import os
import re
from contextlib import closing
from pathlib import Path

HERE = Path(__file__).resolve().parent
from tests.harness.cluster import Cluster
from tests.integration.cases import run_cases
from tests.integration.postgres.postgres_server import PostgresServer
from tests.integration.releases.directories import DIRECTORIES, opened
from tests.integration.releases.levels import RELEASES

SERVER = PostgresServer()
COLUMNS = "SELECT table_name, column_name, udt_name FROM information_schema.columns WHERE table_schema = 'baton' " \
          "AND table_name IN (SELECT tablename FROM pg_tables WHERE schemaname = 'baton')"


def start_over(tables: str = "") -> None:
    SERVER.run("SET client_min_messages = error; DROP SCHEMA IF EXISTS baton CASCADE;" + tables)


def archive_and_ask(cluster: Cluster, queries: Path) -> None:
    cluster.baton("archive", "--once", "--timeout", "60s", "--postgres", SERVER.url())
    asked = re.findall(r"^(SELECT[^;]*);\n((?:-- .*\n)+)", queries.read_text(encoding="utf-8"), re.MULTILINE)
    assert asked, f"nothing in {queries}"
    for query, rows in asked:
        found = SERVER.run(query).splitlines()
        assert found == [row.removeprefix("-- ") for row in rows.splitlines()], f"{query}\ngives {found}"


def old_tables_are_continued_and_new_ones_are_like_them() -> None:
    for release in RELEASES[1:]:  # The first had no archiver.
        recording, queries = DIRECTORIES / release.version, HERE / f"sql_{release.version.replace('.', '_')}/queries.sql"
        start_over((recording / "tables.sql").read_text(encoding="utf-8"))
        columns = set(SERVER.rows(COLUMNS))
        answers = set(SERVER.rows("SELECT * FROM baton.answers"))  # The user's own view of finished tasks.
        with opened(recording) as (cluster, _):
            archive_and_ask(cluster, queries)
            assert answers and answers <= set(SERVER.rows("SELECT * FROM baton.answers"))
            assert columns <= set(SERVER.rows(COLUMNS))
            start_over()
            archive_and_ask(cluster, queries)
            missing = columns - set(SERVER.rows(COLUMNS))
            assert not missing, f"new tables have no {missing}"


if __name__ == "__main__":
    for variable in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[variable]
    with closing(SERVER):
        SERVER.create()
        SERVER.start()
        run_cases([old_tables_are_continued_and_new_ones_are_like_them])
