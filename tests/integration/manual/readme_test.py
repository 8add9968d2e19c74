"""The README's example works when it is typed into one terminal."""
from tests.integration.manual.reader import Reader


def test_the_readme_works_as_typed():
    with Reader("README.md") as reader:
        _, *scripts = (block for block in reader.blocks if block.headings == ("Baton",))
        assert [command.split()[0] for block in scripts for command, _ in block.commands()] == ["scripts/run.sh", "scripts/test.sh"]
        reader.untyped -= set(scripts)  # `scripts/dev fresh` runs these on a bare Debian.
        reader.run("unset PYTHONPATH; PATH=/usr/bin:/bin")
        reader.follow()
        reader.wait_until("! pgrep -f baton")
