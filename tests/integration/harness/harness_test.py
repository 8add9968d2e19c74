"""A case fails when one of its daemons or agents has crashed or logged a report, when it hangs, and when a suite would skip it."""
from pathlib import Path

REPORTS = ["==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x502000000010",
           "==7==ERROR: LeakSanitizer: detected memory leaks",
           "WARNING: ThreadSanitizer: data race (pid=7)",
           "ledger.cc:12:3: runtime error: signed integer overflow",
           "ledger.cc:12: check failed: claims > 0",
           '2026-01-01T00:00:00.000Z ERROR audit violation index=7 what="a token did not grow"']


def test_a_manager_that_ends_unasked_fails_a_test_that_got_all_its_answers(check_run):
    check_run(1, ["\nanswered", "m1 ended unasked, with code -9", "last words of m1", "last words of center"], """
        @pytest.mark.cluster(managers=2)
        def test_it(cluster):
            crash(cluster.managers[0])
            cluster.produce("q", ["x"])
            print("answered")""")


def test_a_restart_or_a_late_kill_does_not_hide_an_end(check_run):
    check_run(1, ["center ended unasked, with code 0", "m1 ended unasked", "a ended unasked"], """
        def test_it():
            with Cluster(managers=1) as cluster:
                with AgentProcess(cluster, "a") as agent:
                    crash(agent)
                crash(cluster.managers[0])
                cluster.managers[0].kill()
                cluster.center.process.terminate()
                cluster.center.process.wait()
                cluster.center.start()""")


def test_ends_that_the_test_asked_for_pass_but_only_for_that_life(check_run):
    check_run(1, ["[False] PASSED", "[True] FAILED", "center ended unasked", "1 failed, 1 passed in"], """
        @pytest.mark.cluster(managers=0)
        @pytest.mark.parametrize("once_more", [False, True])
        def test_it(cluster, once_more):
            center = cluster.center
            center.restart().terminate()
            center.arguments.append("--no-such-flag")
            center.launch()
            center.await_exit(2)
            center.arguments.pop()
            center.start().kill()
            if once_more:
                crash(center.start())""")


def test_a_stop_that_does_not_end_well_fails(check_run):
    check_run(1, ["center ended unasked, with code 66"], """
        @pytest.mark.cluster(managers=0, start=False)
        def test_it(cluster):
            cluster.center.command = lambda: ["sh", "-c", "trap 'exit 66' TERM; echo listening address=x; while sleep 0.05; do :; done"]
            cluster.center.start().terminate()""")


def test_every_kind_of_report_fails_its_case_and_no_other_even_from_an_earlier_life(check_run):
    said = check_run(1, [f"center logged: {line}" for line in REPORTS], f"""
        pytestmark = pytest.mark.cluster(managers=0, shared=True)
        @pytest.mark.parametrize("line, kind", [(line, kind) for line in {REPORTS} for kind in ("reported", "sound")])
        def test_it(cluster, line, kind):
            logs(cluster.center, line if kind == "reported" else "INFO audit violations=0")
            if kind == "reported":
                cluster.center.restart()""")
    assert said.count("reported] FAILED") == said.count("sound] PASSED") == len(REPORTS)


def test_a_report_after_the_last_case_fails_the_script(check_run):
    check_run(1, ["test_idle PASSED", "center logged"], f"""
        pytestmark = pytest.mark.cluster(managers=0, shared=True)
        @pytest.fixture(scope="module")
        def late(shared_cluster):
            yield
            logs(shared_cluster.center, {REPORTS[0]!r})
        def test_idle(late):
            pass""")


def test_a_shared_cluster_keeps_its_tasks_and_is_whole_for_the_next_case(check_run):
    check_run(1, ["test_crash FAILED", "1 failed, 2 passed in"], """
        pytestmark = pytest.mark.cluster(managers=1, shared=True)
        def test_crash(cluster):
            cluster.produce("q", ["kept"])
            crash(cluster.managers[0])
        @pytest.mark.cluster(managers=2)
        def test_own_cluster(cluster):
            assert len(cluster.managers) == 2 and cluster.queue("q") is None
        def test_next(cluster):
            assert cluster.consume("q", 1)[0]["payload"] == 'kept'""")


def test_a_case_that_hangs_fails_and_leaves_nothing_behind(check_run, tmp_path):
    check_run(1, ["timeout: 300", "Timeout", "1 failed, 1 passed in"], """
        @pytest.mark.timeout(1, func_only=True)
        @pytest.mark.cluster(managers=0)
        def test_hangs(cluster, noted):
            signal.pause()
        def test_next():
            pass
        @pytest.fixture
        def noted(cluster):
            Path("noted").write_text(f"/proc/{cluster.center.process.pid} {cluster.folder}")""", "-n1")
    assert [Path(name).exists() for name in (tmp_path / "noted").read_text().split()] == [False, False]


CASES = """
    def test_fails():
        sys.exit("broken")
    def test_cannot_run():
        pytest.skip("no fish")
        assert False
    @pytest.mark.skipif(True, reason="no zsh")
    def test_marked():
        pass
    def test_passes():
        pass"""


def test_a_skip_is_named_and_hides_neither_a_failure_nor_a_later_case(check_run):
    check_run(0, ["test_passes PASSED"], CASES, "--no-skips", "-k", "passes")
    check_run(1, ["no fish", "no zsh", "2 failed, 1 passed, 1 error"], CASES, "--no-skips")
    check_run(1, ["test_fails FAILED", "broken", "test_cannot_run SKIPPED", "test_passes PASSED"], CASES)


def test_the_reasons_for_skips_are_listed_afterwards(check_run):
    summary = check_run(0, ["1 passed, 2 skipped"], CASES, "-k", "not fails").partition("short test summary")[2]
    assert "no fish" in summary and "no zsh" in summary


def test_a_suite_fails_if_a_whole_file_is_skipped(check_run):
    check_run(2, ["no_such_module", "--no-skips makes this a failure"], 'pytest.importorskip("no_such_module")', "--no-skips")


def test_a_skip_does_not_hide_a_crash(check_run):
    check_run(1, ["center ended unasked"], """
        @pytest.mark.cluster(managers=0)
        def test_it(cluster):
            crash(cluster.center)
            pytest.skip("no fish")""")


def test_an_unknown_name_is_an_error(check_run):
    assert "PASSED" not in check_run(4, ["not found", "test_pases"], CASES, "a_test.py::test_passes", "a_test.py::test_pases")
