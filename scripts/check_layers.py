#!/usr/bin/python3
"""Checks every #include against the layer table below, which is the architecture in one screen, and that
nothing in the product includes in a circle: neither files nor folders, at any depth.

The packages for Python and JavaScript have floors instead: a file imports only from its own floor and those below,
and never in a circle. Imports inside functions and imports of types count too.
No Python object may use the private members of another.

Run: scripts/check_layers.py [ROOT]. Prints file:line: problem; exits 1 when it found any.
"""
import ast
import posixpath
import re
import sys
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter
from itertools import pairwise
from pathlib import Path

OS = ("sys/", "net/", "netinet/", "arpa/", "asm/")
ASIO = ("boost/asio",)
PROTOBUF = ("google/protobuf/",)
LEVELDB = ("leveldb/",)
OPENSSL = ("openssl/",)
CLI = ("CLI/",)
CURL = ("curl/",)
LOGGING = ("spdlog/",)
JSON = ("nlohmann/",)
REGEX = ("boost/regex",)
BEAST = ("boost/beast/",)
PROMETHEUS = ("prometheus/",)

# layer: (layers of ours that it may include besides itself, libraries that it may include besides the standard one)
LAYERS = {
    "common/base":     ((), OS),
    "common/compat":   (("common/base",), ()),
    "common/storage":  (("common/base", "common/compat"), LEVELDB + OS),
    "common/history":  (("common/base",), JSON),
    "common/schedule": (("common/base",), ("cctz/",)),
    "common/net":      (("common/base", "proto"), ASIO + PROTOBUF + OPENSSL + OS),
    "common/access":   (("common/base", "common/net", "proto"), ()),
    "common/raft":     (("common/base", "common/storage", "common/net", "proto"), ()),
    "common/log":      (("common/base", "common/storage", "common/raft"), LEVELDB),
    "common/daemon":   (("common/base", "common/storage", "common/net"), ASIO + PROTOBUF + CLI + LOGGING + OS),
    "center/core":     (("common/base", "common/compat"), ()),
    "center/storage":  (("center/core", "common/base", "common/compat", "common/storage", "common/log", "common/raft",
                         "proto"), LEVELDB + OPENSSL + PROTOBUF),
    "center/service":  (("center/core", "center/storage", "common/base", "common/compat", "common/storage", "common/net",
                         "common/access", "common/log", "common/raft", "common/schedule", "proto"), ()),
    "manager/core":    (("common/base",), ()),
    "manager/storage": (("common/base", "common/storage"), ()),
    "manager/service": (("manager/core", "manager/storage", "common/base", "common/compat", "common/raft", "common/storage", "common/net",
                         "common/access", "gateway/amqp/wire", "proto"), JSON),
    "backup":          (("center/storage", "manager/storage", "common/base", "common/compat", "common/storage", "common/net", "proto"),
                        OPENSSL),
    "backup/restore":  (("backup", "center/core", "center/storage", "manager/storage", "common/base", "common/compat", "common/storage",
                         "common/log", "common/raft", "proto"), LEVELDB),
    "client":          (("common/base", "common/compat", "common/net", "proto"), ()),
    "agent/exec":      (("client", "common/base", "common/net"), ASIO + OS),
    "agent":           (("client", "agent/exec", "common/base"), ()),
    "agent/executors": (("common/base", "common/net"), ASIO + JSON + OS),
    "agent/host":      (("agent", "agent/executors", "client", "agent/exec", "common/base", "common/net"), ASIO + OS),
    "gateway":         (("common/base", "common/net"), ASIO + OS),
    "gateway/http":    (("gateway", "gateway/amqp/wire", "client", "common/base", "common/net", "common/access"), BEAST + OS),
    "gateway/amqp":    (("gateway", "gateway/amqp/wire", "client", "common/base", "common/net", "common/access", "proto"), ()),
    "gateway/amqp/wire": (("common/base",), ()),
    "programs/node":   (("gateway", "gateway/http", "gateway/amqp", "center/core", "center/service", "manager/service", "common/base",
                         "common/storage", "common/net", "common/access", "common/daemon"), PROMETHEUS + OS),
    "programs/center": (("center/service", "programs/node", "common/daemon"), ()),
    "programs/manager": (("manager/service", "programs/node", "common/daemon"), ()),
    "programs/baton":  (("client", "agent/exec", "center/service", "center/storage", "manager/service", "manager/storage",
                         "common/base", "common/storage", "common/history", "common/net", "common/daemon", "programs/node", "common/access",
                         "agent", "agent/executors", "agent/host", "gateway/amqp/wire", "common/schedule", "backup", "backup/restore"),
                        ASIO + LEVELDB + OPENSSL + CLI + CURL + JSON + REGEX + OS),
    "programs/baton/outbox": (("programs/baton", "programs/node", "client", "gateway", "gateway/http", "common/base", "common/net",
                               "common/daemon"), ()),
}
NO_LAYER = ("tests/", "bench/", "examples/", "build/")  # may include everything
PRODUCT = ("common/", "center/", "manager/", "backup/", "client/", "agent/", "gateway/", "programs/")
# Only these may use Asio, so that everything else also runs in the simulator.
ASIO_HOMES = re.compile(r"(common/net|gateway)/asio_|common/daemon/|programs/baton/|agent/exec/"
                        r"|agent/(executors|host)/")
INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^>"]+)[>"]')
GENERATED = ("version.h", "openapi.h", "amqp_methods.h")

PYTHON_PACKAGE = "packages/python/baton_client/"
JS_PACKAGE = "packages/js/src/"
# The floor of each folder or file of a package, from the bottom. The other files of the package's own folder are on top.
PYTHON_FLOORS = {"errors.py": 0, "endings.py": 0, "values/": 0, "transport/": 1, "sending/": 2, "running/": 3, "worker/": 3,
                 "workflows/": 4, "django/": 6}
JS_FLOORS = {"values/": 0, "transport/": 1, "sending/": 2, "running/": 3, "workflows/": 4}
TOP_FLOOR = 5
JS_IMPORT = re.compile(r"""\b(?:from|import|require)\s*\(?\s*["'](\.\.?/[^"']+)["']""")


def layer_of(path):
    """The longest layer name that is a folder prefix of `path`; None where no layer owns it."""
    names = [name for name in [*LAYERS, "proto", "tests", "bench"] if path.startswith(name + "/")]
    return max(names, key=len, default=None)


def problem_of(file, layer, quote, target):
    """Why `file` of `layer` may not include `target`, or None."""
    may, libraries = LAYERS[layer]
    if quote == '"':
        owner = layer_of(target)
        if target in GENERATED or owner == layer or owner in may:
            return None
        if owner is None:
            return f'include "{target}" by its path from the root'
        return f"{layer} may not include {owner} ({target})"
    if target.startswith("boost/asio") and not ASIO_HOMES.match(file):
        return f"only common/net/asio_*, common/daemon, the commands and what runs programs know Asio (<{target}>)"
    if "/" in target and not target.startswith(libraries):
        return f"{layer} may not include <{target}>"
    return None


def rooms_of(name: str) -> list[str]:
    """The folders around a file, from the outside in, and then the file. A header and its source count as one."""
    *folders, file = name.split("/")
    return [folder + "/" for folder in folders] + [file.split(".")[0]]


def circles(includes: list[tuple[str, int, str]]) -> Iterator[str]:
    """Reports what stands in one folder and depends on each other. A sub-folder counts as one, and is then looked into."""
    uses: dict[str, dict[str, dict[str, str]]] = {}  # folder: user: used: where
    for name, number, target in includes:
        folder = ""
        for user, used in zip(rooms_of(name), rooms_of(target)):
            if user != used:
                uses.setdefault(folder, {}).setdefault(user, {}).setdefault(used, f"{name}:{number}")
                break
            folder += user
    for folder, graph in uses.items():
        try:
            TopologicalSorter(graph).prepare()
        except CycleError as error:
            circle = error.args[1][::-1]
            steps = ", ".join(f"{used} ({graph[user][used]})" for user, used in pairwise(circle))
            yield f"{graph[circle[0]][circle[1]]}: circular dependency: {folder}{circle[0]} includes {steps}"


def floor_problems(package: str, floors: dict[str, int], imports: list[tuple[str, int, str]]) -> Iterator[str]:
    """Each import is a file, a line and the imported file."""
    def floor_of(name: str) -> int | None:
        first, slash, _ = name.removeprefix(package).partition("/")
        return floors.get(first + slash, None if slash else TOP_FLOOR)

    for name, number, target in imports:
        own_floor, target_floor = floor_of(name), floor_of(target)
        if own_floor is None or target_floor is None:
            yield f"{name}:{number}: this folder or that of {target} has no floor: add it to scripts/check_layers.py"
        elif target_floor > own_floor:
            yield f"{name}:{number}: imports {target}, which is on a higher floor"
    yield from circles(imports)


def python_imports(file: Path, node: ast.AST, package: Path) -> Iterator[Path]:
    """The files of the package that a statement imports."""
    if isinstance(node, ast.Import):
        paths = [package.parent.joinpath(*alias.name.split(".")) for alias in node.names]
    elif isinstance(node, ast.ImportFrom):
        start = file.parents[node.level - 1] if node.level else package.parent
        paths = [start.joinpath(*(node.module or "").split("."), alias.name) for alias in node.names]
    else:
        return
    for path in paths:  # Its last part is a module, or a name in a module.
        candidates = [each for module in (path, path.parent) for each in (module / "__init__.py", module.with_suffix(".py"))]
        found = next((each for each in candidates if each.is_file() and each.is_relative_to(package)), None)
        if not found and path.is_relative_to(package):  # Such as an old path, for which the package's __init__.py has an alias.
            found = package / "__init__.py"
        if found:
            yield found


def foreign_private_names(node: ast.AST) -> list[str]:
    """The private names of other objects or modules that an expression or import uses."""
    match node:
        case ast.Attribute(value=owner, attr=name) | ast.Call(func=ast.Name(id="getattr" | "setattr"),
                                                              args=[owner, ast.Constant(value=str(name)), *_]):
            names = [] if ast.unparse(owner) in ("self", "cls", "super()", "os") else [name]  # os._exit is public.
        case ast.ImportFrom():
            names = [alias.name for alias in node.names]
        case _:
            names = []
    return [name for name in names if name.startswith("_") and not name.endswith("__")]


def python_problems(root: Path) -> Iterator[str]:
    imports = []
    for file in sorted((root / PYTHON_PACKAGE).rglob("*.py")):
        name = file.relative_to(root).as_posix()
        for node in ast.walk(ast.parse(file.read_text(), name)):
            for target in dict.fromkeys(python_imports(file, node, root / PYTHON_PACKAGE)):
                imports.append((name, node.lineno, target.relative_to(root).as_posix()))
            for private in foreign_private_names(node):
                yield f"{name}:{node.lineno}: uses {private}, which is private to another object or module"
    yield from floor_problems(PYTHON_PACKAGE, PYTHON_FLOORS, imports)


def js_problems(root: Path) -> Iterator[str]:
    """The compiler already keeps objects from each other's private members."""
    imports = []
    for file in sorted((root / JS_PACKAGE).rglob("*.ts")):
        name, text = file.relative_to(root).as_posix(), file.read_text()
        for found in JS_IMPORT.finditer(text):
            target = posixpath.normpath(posixpath.join(posixpath.dirname(name), found[1]))
            imports.append((name, text.count("\n", 0, found.start()) + 1, target))
    yield from floor_problems(JS_PACKAGE, JS_FLOORS, imports)


def problems(root):
    ours = []
    for top in PRODUCT:
        for file in sorted((root / top).rglob("*")):
            name = file.relative_to(root).as_posix()
            if file.suffix not in (".h", ".cc") or name.startswith(NO_LAYER):
                continue
            layer = layer_of(name)
            if layer is None:
                yield f"{name}:1: no layer owns this folder: add it to scripts/check_layers.py"
                continue
            for number, line in enumerate(file.read_text().splitlines(), 1):
                found = INCLUDE.match(line)
                problem = found and problem_of(name, layer, *found.groups())
                if problem:
                    yield f"{name}:{number}: {problem}"
                elif found and found[1] == '"':
                    ours.append((name, number, found[2]))
    yield from circles(ours)
    yield from python_problems(root)
    yield from js_problems(root)


if __name__ == "__main__":
    found = list(problems(Path(sys.argv[1] if len(sys.argv) > 1 else Path(__file__).parent.parent).resolve()))
    if found:
        print("\n".join(found))
    sys.exit(1 if found else 0)
