"""The guide to the command line works as it is written."""
from tests.integration.manual.reader import Reader


def test_tasks_are_sent_run_and_redriven_from_the_shell():
    with Reader("docs/guides/command-line.md") as reader:
        reader.follow()
        assert reader.run("sort -u ids.txt | wc -l").split() == ["100"]
