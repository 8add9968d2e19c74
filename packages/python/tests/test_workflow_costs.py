"""How many bytes of saved steps a workflow writes."""

import pytest

from baton_client import App, current_job

pytestmark = pytest.mark.slow


def bytes_written_by(steps, result):
    app, sizes = App(), []

    @app.workflow
    def many():
        return [current_job().step("step", lambda: result(number)) for number in range(steps)] == list(map(result, range(steps)))

    with app.testing() as recorder:
        save, run = recorder._save, many.send()
        recorder._save = lambda task, operation: (sizes.append(len(operation["checkpoint"].encode())), save(task, operation))
        recorder._replays_each_step = False
        recorder.drain()
        assert run.result()
    print(f"{steps} steps have written {sum(sizes)} bytes")
    return sum(sizes)


def test_ten_times_the_steps_write_at_most_twenty_times_the_bytes():
    assert bytes_written_by(10_000, int) <= 20 * bytes_written_by(1000, int)


def test_200_results_of_50_kb_write_each_byte_only_a_few_times():
    assert bytes_written_by(200, lambda number: f"{number}ü".ljust(50_000)) < 5 * 200 * 50_000


def test_a_cluster_gives_200_results_of_50_kb_back_to_a_replay(program):
    program.write('''
        @app.workflow(queue=os.environ["SAMPLE_QUEUE"])
        def agent():
            results = [f"{number}ü".ljust(50_000) for number in range(200)]
            saved = [current_job().step("round", lambda: (note("round"), result)[1]) for result in results]
            note("attempt")
            current_job().sleep("nap", "1s")
            return saved == results
    ''')
    program.work()
    assert program.send("agent").result(timeout=120)
    assert len(program.notes("round")) == 200 and len(program.notes("attempt")) >= 2
