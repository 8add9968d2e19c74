"""Each check in scripts/ reports violations at the right line and accepts correct files."""
import subprocess
import sys

import pytest

GOOD_HEADER = "// A thing.\n#pragma once\n"


class Tree:
    def __init__(self, folder):
        self.root = folder
        subprocess.run(["git", "init", "-q", self.root], check=True)
        for layer in ("common/base", "center/core", "manager/core", "client"):
            (self.root / layer).mkdir(parents=True)

    def write(self, name, text):
        file = self.root / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def run_check(self, name):
        subprocess.run(["git", "-C", self.root, "add", "-A"], check=True)
        module = "scripts.check_layers" if name == "layers" else f"scripts.lint.check_{name}"
        done = subprocess.run([sys.executable, "-m", module, self.root], capture_output=True, text=True, check=False)
        assert done.stderr == ""
        return done.returncode, done.stdout

    def assert_found(self, check, place):
        code, text = self.run_check(check)
        assert code == 1, text
        assert place in text

    def assert_clean(self, check):
        assert self.run_check(check) == (0, "")


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


def test_a_clean_tree_is_silent(tree):
    tree.write("center/core/a.h", GOOD_HEADER + '#include <vector>\n#include "common/base/status.h"\n')
    tree.assert_clean("layers")


def test_a_core_may_not_include_its_service(tree):
    tree.write("center/core/a.h", GOOD_HEADER + '#include "center/service/center_node.h"\n')
    tree.assert_found("layers", "center/core/a.h:3:")


def test_center_and_manager_do_not_know_each_other(tree):
    tree.write("manager/service/a.cc", '#include "center/core/ledger.h"\n')
    tree.assert_found("layers", "manager/service/a.cc:1:")


def test_files_of_a_core_may_not_depend_on_each_other(tree):
    tree.write("center/core/a.cc", '#include "center/core/b.h"\n')
    tree.write("center/core/b.cc", '#include "center/core/a.h"\n')
    tree.assert_found("layers", "center/core/a.cc:1: circular")


def test_a_circle_is_found_in_any_sub_folder_of_the_product(tree):
    for folder in ("center/core/tables", "client/consumer", "common/net", "programs/baton/kit/deeper"):
        tree.write(f"{folder}/a.cc", f'#include "{folder}/b.h"\n')
        tree.write(f"{folder}/b.cc", f'#include "{folder}/a.h"\n')
        tree.assert_found("layers", f"{folder}/a.cc:1: circular")


def test_sub_folders_may_not_depend_on_each_other_through_different_files(tree):
    tree.write("center/core/tasks/a.cc", '#include "center/core/tables/b.h"\n')
    tree.assert_clean("layers")
    tree.write("center/core/tables/c.cc", '#include "center/core/tasks/d.h"\n')
    tree.assert_found("layers", "circular dependency: center/core/tables/ includes tasks/ (center/core/tables/c.cc:1)")


def test_a_header_is_not_the_folder_of_its_name(tree):
    tree.write("client/producer/a.cc", '#include "client/producer.h"\n')
    tree.write("client/facades.cc", '#include "client/producer/a.h"\n')
    tree.assert_clean("layers")


def test_nothing_includes_the_programs(tree):
    tree.write("client/a.cc", '#include "programs/baton/kit/output.h"\n')
    tree.assert_found("layers", "client/a.cc:1:")


def test_nothing_includes_tests(tree):
    tree.write("client/a.cc", '#include "tests/support/builders.h"\n')
    tree.assert_found("layers", "client/a.cc:1:")


def test_a_service_does_not_know_asio(tree):
    tree.write("center/service/a.cc", "#include <boost/asio/post.hpp>\n")
    tree.assert_found("layers", "center/service/a.cc:1:")


def test_a_library_belongs_to_its_layers(tree):
    tree.write("manager/core/a.cc", "#include <leveldb/db.h>\n")
    tree.assert_found("layers", "manager/core/a.cc:1:")


def test_a_header_is_named_by_its_path_from_the_root(tree):
    tree.write("client/a.cc", '#include "session.h"\n')
    tree.assert_found("layers", "client/a.cc:1:")


PYTHON = "packages/python/baton_client"


@pytest.mark.parametrize("statement", [
    "from ..sending.b import B", "from ..sending import b", "import baton_client.sending.b", "from baton_client import App",
    "from .. import app", "def f(): from ..sending.b import B", "if TYPE_CHECKING: from ..sending.b import B"])
def test_a_python_module_may_not_import_from_a_higher_floor(tree, statement):
    for name in ("__init__", "app", "errors", "sending/b"):
        tree.write(f"{PYTHON}/{name}.py", "")
    tree.write(f"{PYTHON}/transport/a.py", f"import os.path\n{statement}\n")
    tree.assert_found("layers", f"{PYTHON}/transport/a.py:2: imports {PYTHON}/")


def test_a_python_module_may_not_import_by_the_alias_of_an_old_path(tree):
    tree.write(f"{PYTHON}/__init__.py", "")
    tree.write(f"{PYTHON}/transport/a.py", "def f():\n    from ..job import Job\n")
    tree.assert_found("layers", f"{PYTHON}/transport/a.py:2: imports {PYTHON}/__init__.py")


def test_python_modules_may_import_downwards_but_not_in_a_circle(tree):
    tree.write(f"{PYTHON}/errors.py", "")
    tree.write(f"{PYTHON}/app.py", "from .sending.a import A\n")
    tree.write(f"{PYTHON}/sending/a.py", "from .b import B\n")
    tree.write(f"{PYTHON}/sending/b.py", "from ..errors import E\n")
    tree.assert_clean("layers")
    tree.write(f"{PYTHON}/sending/b.py", "def f():\n    from . import a\n")
    tree.assert_found("layers", f"{PYTHON}/sending/a.py:1: circular")


def test_a_new_folder_of_a_package_must_get_a_floor(tree):
    tree.write(f"{PYTHON}/errors.py", "")
    tree.write(f"{PYTHON}/fancy/a.py", "from ..errors import E\n")
    tree.assert_found("layers", f"{PYTHON}/fancy/a.py:1: this folder")


def test_a_python_object_may_use_only_its_own_private_members(tree):
    tree.write(f"{PYTHON}/a.py", "self._a = cls._b + job.__name__\nos._exit(1)\n")
    tree.assert_clean("layers")
    for code in ("job._claim", "self._job._claim = 1", "getattr(job, '_claim')", "from json import _claim"):
        tree.write(f"{PYTHON}/a.py", f"{code}\n")
        tree.assert_found("layers", f"{PYTHON}/a.py:1: uses _claim")


JS = "packages/js/src"


@pytest.mark.parametrize("statement", [
    'import { b } from "../sending/b.js";', 'import type { App } from "../app.js";', 'export * from "../running/keeper/c.js";',
    'import "../app.js";', 'const load = () => import("../app.js");'])
def test_a_typescript_file_may_not_import_from_a_higher_floor(tree, statement):
    tree.write(f"{JS}/transport/a.ts", f'import net from "node:net";\n{statement}\n')
    tree.assert_found("layers", f"{JS}/transport/a.ts:2: imports {JS}/")


def test_typescript_files_may_import_downwards_but_not_in_a_circle(tree):
    tree.write(f"{JS}/app.ts", 'import { a } from "./sending/a.js";\n')
    tree.write(f"{JS}/sending/a.ts", 'import {\n  b,\n} from "./b.js";\n')
    tree.write(f"{JS}/sending/b.ts", 'import { e } from "../values/errors.js";\n')
    tree.assert_clean("layers")
    tree.write(f"{JS}/sending/b.ts", 'import type { A } from "./a.js";\n')
    tree.assert_found("layers", f"{JS}/sending/a.ts:3: circular")


def test_a_new_folder_must_get_a_layer(tree):
    tree.write("common/fancy/a.h", GOOD_HEADER)
    tree.assert_found("layers", "common/fancy/a.h:1:")


def test_words_in_comments_are_no_use(tree):
    tree.write("client/a.cc", "// no steady_clock::now here\n/* std::thread\n fsync( */ int a;\n")
    tree.assert_clean("purity")


def test_a_clock_outside_its_home(tree):
    tree.write("client/a.cc", "\nauto t = std::chrono::steady_clock::now();\n")
    tree.assert_found("purity", "client/a.cc:2: the real clock")


def test_a_clock_at_home(tree):
    tree.write("common/net/asio_loop.cc", "auto t = std::chrono::steady_clock::now();\n")
    tree.assert_clean("purity")


def test_randomness_fsync_threads_and_sleeping(tree):
    for text, what in (("std::random_device d;", "randomness"), ("fdatasync(fd);", "fsync"),
                       ("std::thread t;", "threads"), ("usleep(5);", "sleeping"),
                       ('std::fprintf(stderr, "%s", name);', "printing"), ("} catch (...) {", "catching"),
                       ('if (status.message().ends_with("full")) return;', "searching the message")):
        tree.write("manager/service/a.cc", text + "\n")
        tree.assert_found("purity", f"manager/service/a.cc:1: {what}")


def test_unordered_order_in_a_core(tree):
    tree.write("center/core/a.h", "std::unordered_map<int, int> a_;\n")
    tree.assert_found("purity", "center/core/a.h:1:")
    tree.write("center/core/a.h", "std::unordered_map<int, int> a_;  // lookups only, never iterated\n")
    tree.assert_clean("purity")


def test_a_sleep_in_a_unit_test(tree):
    tree.write("tests/unit/a_test.cc", "std::this_thread::sleep_for(1s);\n")
    tree.assert_found("purity", "tests/unit/a_test.cc:1:")


def test_a_tree_that_keeps_the_conventions_is_silent(tree):
    tree.write("client/a.h", GOOD_HEADER)
    tree.assert_clean("tree")


def test_a_rule_number_in_a_comment(tree):
    tree.write("client/a.cc", "int a;  // R24\n")
    tree.assert_found("tree", "client/a.cc:1: give the reason")


def test_a_header_without_a_guard(tree):
    tree.write("client/a.h", "// A thing.\nint a;\n")
    tree.assert_found("tree", "client/a.h:2:")


def test_a_header_without_an_opening_comment(tree):
    tree.write("client/a.h", "#pragma once\n")
    tree.assert_found("tree", "client/a.h:1:")


def test_a_folder_of_one_machine(tree):
    tree.write("README.md", "see\n/" + "home/somebody/baton\n")
    tree.assert_found("tree", "README.md:2:")


def test_a_script_that_cannot_be_run(tree):
    tree.write("scripts/a.py", "#!/usr/bin/python3\n")
    tree.assert_found("tree", "scripts/a.py:1:")


def test_an_edit_of_the_module_path_or_a_unittest_class(tree):
    lines = [f"sys.path{edit}" for edit in (".insert(0, a)", ".append(a)", " += [a]", "[:0] = [a]")] + ["class A(unittest.TestCase):"]
    text = "\n".join(lines) + "\n"
    for allowed in ("packages/python/a.py", "tests/integration/releases/python_0_1_0/a.py"):
        tree.write(allowed, text)
    tree.write("tests/reads.py", "assert sys.path[0] == a\n")
    tree.assert_clean("tree")
    names = ["bench/a.py", "scripts/a.py", "tests/a.py"]
    for name in names:
        tree.write(name, text)
    code, said = tree.run_check("tree")
    assert code == 1
    assert [line.split()[0] for line in said.splitlines()] == [f"{name}:{number + 1}:" for name in names for number in range(len(lines))]


def test_a_page_that_points_nowhere(tree):
    tree.write("docs/a.md", "See [this](../client/a.h#part), [that](https://example.org) and `client/a.h`.\n")
    tree.write("client/a.h", GOOD_HEADER)
    tree.assert_clean("tree")
    tree.write("docs/a.md", "text\nSee [this](gone.md).\n")
    tree.assert_found("tree", "docs/a.md:2: links to gone.md")
    tree.write("docs/a.md", "Look at `client/gone.h`.\n")
    tree.assert_found("tree", "docs/a.md:1: names client/gone.h")
    tree.write("docs/a.md", "Look into `client/gone`.\n")
    tree.assert_found("tree", "docs/a.md:1: names client/gone,")


def test_a_link_to_a_heading_that_is_gone(tree):
    tree.write("docs/b.md", '# B\n## 2. `ls` | show\n<a id="own"></a>\n```sh\n# comment\n```\n')
    tree.write("docs/a.md", "# Top\n[one](b.md#2-ls--show), [two](b.md#own), [three](#top)\n")
    tree.assert_clean("tree")
    for link in ("b.md#comment", "#own"):
        tree.write("docs/a.md", f"[it]({link})\n")
        tree.assert_found("tree", f"docs/a.md:1: links to {link}, but")


def test_a_comment_that_names_a_page_that_is_gone(tree):
    tree.write("client/a.cc", "// See " + "docs/a.md.\n")
    tree.assert_found("tree", "client/a.cc:1: names " + "docs/a.md")
    tree.write("docs/a.md", "text\n")
    tree.assert_clean("tree")


def test_no_newline_at_the_end(tree):
    tree.write("a.md", "text")
    tree.assert_found("tree", "a.md:1:")


PAGE = "# The protocol\n\n## Bad input\n\n| Row | Where |\n|---|---|\n| B1 | a |\n| B2 | b |\n"
TESTS = "def test_B1_one():\n    pass\n\n\ndef test_B2_two():\n    pass\n"


def write_both(tree, page, tests):
    tree.write("docs/reference/protocol-fields.md", page)
    tree.write("tests/integration/python_client/values_test.py", tests)


def test_rows_with_tests_are_silent(tree):
    write_both(tree, PAGE, TESTS)
    tree.assert_clean("bad_input")


def test_a_row_without_a_test(tree):
    write_both(tree, PAGE + "| B3 | c |\n", TESTS)
    tree.assert_found("bad_input", "row B3 has no test")


def test_a_row_without_an_id(tree):
    write_both(tree, PAGE + "| `priority` | c |\n", TESTS)
    tree.assert_found("bad_input", "'`priority`' is no id")


def test_a_test_without_a_row(tree):
    write_both(tree, PAGE, TESTS + "\n\ndef test_B4_four():\n    pass\n")
    tree.assert_found("bad_input", "B4_... proves no row")


def test_a_page_without_the_table(tree):
    write_both(tree, "# The protocol\n", TESTS)
    tree.assert_found("bad_input", "there is no section")
