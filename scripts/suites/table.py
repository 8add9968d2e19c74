"""All suites. Every check of the project belongs to one of them; tests/integration/checks/suites_test.py verifies that."""
from dataclasses import replace
from pathlib import Path

from scripts.lib.releases import RELEASES
from scripts.suites.suite import (ASAN, PYTHON, RELEASE, ROOT, TSAN, Build, Check, Suite, asan, ctest, files, pytest, release, simulate,
                                  while_building)

PRODUCT = release("baton_judge", 9)
LOAD = release("baton_load", 1)
SIMULATOR = release("baton_sim", 3)
ALL_TESTS = release("all", 20)
ASAN_PRODUCT = asan("baton_product baton_judge baton_load", 15)
TSAN_PRODUCT = Build("scripts/dev tsan --build-only baton_product baton_judge baton_load", 15)
OLD_RELEASES = Build("scripts/dev go-back --build-only", 5 * len(RELEASES))
NODE = Build("install_node", 0)
RABBITMQ = Build("install_amqp_reference", 3)
RUNTIMES = Build("install_client_runtimes", 4)
LIBCURL = Build("install_newer_libcurl", 1)
DJANGO = Build("install_django", 2)
FRAMEWORKS = Build("install_frameworks", 3)
KUBERNETES = Build("install_container_tools", 3)

CORE = "center manager common proto"
CMAKE = "cmake CMakeLists.txt CMakePresets.json"
MANUAL = "README.md docs/guides docs/runbooks deploy"
CONDA = '"${XDG_CACHE_HOME:-$HOME/.cache}"/baton'
TSAN_OPTIONS = "TSAN_OPTIONS=second_deadlock_stack=1:history_size=4"
SMALL_SEED = "$((SEED % 2147483647 + 1))"
PLANTED_BUGS = sorted(patch.stem for patch in ROOT.glob("tests/planted/*.patch"))
# The other files may import modules that scripts/test.sh does not install.
SMOKE_FILES = [file for file in files("..") if "mark.smoke" in (ROOT / file).read_text()]


def integration(name: str, minutes: float, about: str, patterns: str, covers: str, *builds: Build, packages: str = "",
                options: str = "-n2", python: str = PYTHON) -> Suite:
    """A suite of the Python tests that `patterns` names. It also covers their folders."""
    paths = files(patterns)
    return Suite(name, minutes, about, [pytest(paths, options, python)], [PRODUCT, NODE, *builds], f"smoke test rig {packages}",
                 " ".join([covers, "tests/harness", *{str(Path(path).parent) for path in paths}]))


def package_suites(name: str, runtimes: str, covers: str, python: str = PYTHON) -> list[Suite]:
    """The packages' own tests are three long cases of one file, which would otherwise run one after the other."""
    return [integration(f"packages/{name}", 12, f"Both client packages on {runtimes}.",
                        "packages -packages/own", covers, RUNTIMES, packages="lint", python=python),
            integration(f"packages/own-{name}", 12, f"The tests that both client packages bring along, on {runtimes}.",
                        "packages/own", covers, RUNTIMES, packages="lint", options="-n2 --dist=load", python=python)]


def under_asan(suite: Suite) -> Suite:
    """Leaves out the cases that need the speed or the memory use of an optimised build, or a library without sanitizers."""
    without = "crowd_test.py or crowds_test.py or pool_test.py or memory_test.py or under_full_load or works_with_gcc"
    return Suite(f"asan/{suite.name}", 1.5 * suite.minutes, f"The suite {suite.name} under ASan and UBSan.",
                 [Check(f"BATON_BIN={ASAN} {suite.checks[0].shell} -k 'not ({without})'")],
                 [ASAN_PRODUCT, *suite.builds[1:]], suite.packages)


def under_tsan(suite: Suite) -> Suite:
    """Leaves out the fences, because TSan holds back the signal that ends their wait in flock(), and the program built with g++."""
    without = "fence_test.py or works_with_gcc"
    return Suite(f"tsan/{suite.name}", suite.minutes, f"The suite {suite.name} under TSan, without its slow cases.",
                 [Check(f"BATON_BIN={TSAN} {TSAN_OPTIONS} {suite.checks[0].shell} -m 'not slow' -k 'not ({without})'")],
                 [TSAN_PRODUCT, *suite.builds[1:]], suite.packages)


def sweeps(*operations: str) -> list[Check]:
    return [Check(f"{RELEASE}/baton_sim --every-step {operation} --stride 17 --seed {SMALL_SEED}", r"[1-9]\d* +step with a crash")
            for operation in operations]


SMOKE = Suite("smoke", 5, "Unit, scenario and format tests, a short simulation, and the main cases with real daemons.",
              # Some unit tests spend most of their time waiting for a real timeout, so one more job keeps the cores busy.
              while_building(release("baton_smoke_tests", 5), pytest(SMOKE_FILES, "-m smoke"),
                             ctest(RELEASE, "smoke", jobs="$(($(nproc) + 1))")),
              [PRODUCT, NODE], "smoke wheel", compile_minutes=5,
              # Many containers allow neither. The suite asan/unit requires both.
              may_skip=["IPv6 works where the machine has it", "no namespaces here"])

ALWAYS_IN_CI = [
    Suite("lint", 4, "Layers, conventions, generated pages, linters and type checkers, and clang-tidy on new code.",
          [Check("scripts/check_layers.py"),
           *(Check(f"{PYTHON} -m scripts.lint.{tool}") for tool in ("check_purity", "check_tree", "check_bad_input", "lint")),
           Check("scripts/dev protocol-tables --check"),
           Check(f"{PYTHON} -m tests.integration.page.run check"),
           Check("cd packages/js && npm ci --include=dev --prefer-offline --loglevel=error && npm run check"),
           Check("cd examples && ../packages/js/node_modules/.bin/biome ci --error-on-warnings --config-path ../packages/js */js"),
           Check(f"{PYTHON} -m scripts.lint.tidy {ASAN}/..")],
          [asan("baton_proto baton_amqp_wire", 2), NODE], "lint smoke"),
    Suite("asan/unit", 5, "Unit, scenario and format tests and a short simulation, under ASan and UBSan.",
          [ctest(ASAN, "smoke")], [asan("baton_smoke_tests", 18)]),
]

SIMULATIONS = [
    Suite("simulation", 8, "Simulated clusters with 1, 3 and 5 centers, 1 or 3 copies, and topics.",
          simulate("agents centers copies topics machines", (800, ""), (800, ""), (800, ""), (150, "--centers 3"), (150, "--centers 5"),
                   (150, "--replicas 3"), (150, "--centers 3 --replicas 3"), (150, "--topics"), (150, "--replicas 3 --topics"),
                   (150, "--centers 3 --replicas 3 --topics")),
          [PRODUCT, SIMULATOR], covers=f"{CORE} agent client tests/sim"),
    *(Suite(name, 3, f"Simulated clusters with {kind}.",
            simulate(kind, (550, f"--{kind}"), (150, f"--{kind} --centers 3"), (150, f"--{kind} --replicas 3"),
                     (150, f"--{kind} --centers 3 --replicas 3")),
            [PRODUCT, SIMULATOR], covers=f"{CORE} tests/sim")
      for name, kind in (("workflows", "workflows"), ("schedule-sim", "schedules"))),
    Suite("move-sim/seeds", 7, "Simulated clusters that drain, repair and add managers.",
          simulate("moves", *((200, f"--moves {shape}")
                              for shape in ("", "--topics", "--replicas 3", "--replicas 3 --topics", "--centers 3 --replicas 3",
                                            "--replicas 3 --workflows"))),
          [PRODUCT, SIMULATOR], covers=f"{CORE} tests/sim"),
    Suite("move-sim/steps", 2, "A crash at the steps of a drain, a repair and a balance.",
          sweeps("drain", "drain --replicas 3", "drain --topics", "repair", "balance"), [PRODUCT, SIMULATOR], covers=f"{CORE} tests/sim"),
    Suite("backup-sim/seeds", 7, "Simulated clusters that are backed up and restored.",
          simulate("backups", *((250, f"--backups {shape}")
                                for shape in ("", "--centers 3 --replicas 3", "--topics --moves", "--replicas 3 --topics --moves",
                                              "--workflows --moves"))),
          [PRODUCT, SIMULATOR], covers=f"{CORE} backup tests/sim"),
    Suite("backup-sim/steps", 2, "A crash at the steps of a backup and a restore.",
          sweeps("backup", "restore", "backup --centers 3 --replicas 3 --topics", "restore --replicas 3 --topics"),
          [PRODUCT, SIMULATOR], covers=f"{CORE} backup tests/sim"),
    Suite("restores", 2, "The ledger's model and a simulated cluster, through restores of the center.",
          [Check(f"BATON_SEED={SMALL_SEED} {RELEASE}/{command}", "All tests passed")
           for command in ("ledger_model_test '*through restores'", "center_service_test 'restores repeat no*'")],
          [PRODUCT, release("ledger_model_test center_service_test", 4)], covers="center tests/model"),
    *(Suite(f"long-random/{name}", 1, f"{program} with its full number of seeds.",
            [Check(f"BATON_SLOW=1 {RELEASE}/{program}", "All tests passed")], [PRODUCT, release(program, 4)], covers=covers)
      for name, program, covers in (("cluster", "cluster_sim_test", f"{CORE} tests/sim"), ("ledger", "ledger_model_test", "center"))),
    Suite("every-step", 10, "A crash or an I/O error at a sample of all file operations.",
          [Check(f"scripts/dev every-step --only {sweep} --stride {stride} --seed {SMALL_SEED}")
           for sweep, stride in {"payload": 23, "ledger": 23, "log": 7, "leveldb": 47, "trio": 47}.items()],
          [PRODUCT, release("store_recovery_test trio_recovery_test", 4)], covers=f"{CORE} tests/recovery"),
    Suite("damage", 1, "The daemons and fsck detect a sample of damaged files.",
          [Check(f"scripts/dev damage --stride 3001 --fsck 1 --seed {SMALL_SEED}", r"^\D+ [1-9]\d*( +\d+){6}$")],
          [PRODUCT, release("damage_test", 2)], covers="center/storage manager/storage common/storage tests/damage"),
    Suite("fuzz", 12, "libFuzzer on every target.",
          [Check(f"BATON_FUZZ_FLAGS=-seed={SMALL_SEED} scripts/dev fuzz --no-build all 40", r" [1-9]\d* executions")],
          [Build("scripts/dev fuzz --build-only all", 25)], covers=f"{CORE} gateway client tests/fuzz"),
    Suite("raft-asserts", 6, "The Raft driver and the simulation, against C-Raft with its asserts.",
          [Check("scripts/dev raft-asserts --no-build --seeds $SEED..$((SEED + 19))")],
          [Build("scripts/dev raft-asserts --build-only", 20)], covers="common/raft"),
    Suite("models", 8, "Spin checks the models, and finds the mistakes planted in them.", [Check("scripts/dev models")],
          packages="models", covers="docs/internals/models tests/integration/models"),
    *(Suite(f"planted/{shard + 1}", 10, "The tests find one sixth of the planted bugs.",
            [Check(f"{PYTHON} -m tests.planted.plant --build {RELEASE}/.. --kept --seeds {SMALL_SEED}..{1 << 32} "
                   + " ".join(PLANTED_BUGS[shard::6]), ": found by ")],
            [PRODUCT, ALL_TESTS], covers="tests/planted") for shard in range(6)),
    *(Suite(f"asan/{kind}", minutes, f"The C++ tests of tests/{kind} under ASan and UBSan.", [ctest(ASAN, kind)], [asan("all", 30)],
            covers=f"{CORE} gateway client tests/support tests/{kind}")
      for kind, minutes in {"sim": 6, "model": 2, "recovery": 3, "damage": 1, "fuzz": 1}.items()),
    Suite("tsan/unit", 2, "The unit tests that have threads, under TSan.",
          [ctest(TSAN, "unit", "-R '/(client|daemon|exec|net|storage)_test$'")],
          [Build("scripts/dev tsan --build-only client_test daemon_test exec_test net_test storage_test", 12)],
          covers="client common agent"),
]

# Each of these also runs under both sanitizers.
REAL_DAEMONS = [
    integration("cli", 4, "The command line, manual pages and completions.", "cli shell", "programs client"),
    integration("agents", 4, "Agents, their logs and fences.", "agent logs fencing", "agent"),
    integration("restarts", 5, "Restarts, failing and full disks, and file limits.", "restart disk_errors disk_room file_limits", CORE),
    integration("protocol", 3, "The native protocol, events and bad input.", "python_client bad_input events", CORE),
    integration("exactly-once", 4, "No task is lost or done twice under faults.", "exactly_once ../rig", f"{CORE} client", options="-n0"),
    integration("http", 3, "The REST API against its OpenAPI document.", "http", "gateway"),
    integration("page", 10, "The page in Chromium.", "page", "web gateway", options="-n0"),
    integration("operations", 2, "Health, metrics, proxies and the archive in PostgreSQL.", "operations postgres", f"{CORE} deploy"),
    integration("demo", 5, "The main job, the demonstration and the tutorial.", "main_job demo", "scripts docs/guides"),
    integration("centers", 3, "Several centers.", "centers", "center common"),
    integration("copies/faults", 10, "Three copies with bad disks and links.",
                "copies/degraded copies/disks copies/links copies/sickness", CORE),
    integration("copies/basics", 4, "Three copies: commands, failover, loss and growth.",
                "copies -copies/degraded -copies/disks -copies/links -copies/sickness -copies/scripts", CORE, OLD_RELEASES),
    integration("moves/cases", 2, "Drains, repairs and balance.", "moves -moves/scripts", CORE, OLD_RELEASES),
    integration("backup", 3, "Backups and restores.", "backup", f"{CORE} backup", OLD_RELEASES),
    integration("security", 7, "TLS, users and rights.", "security", f"{CORE} gateway", LOAD, OLD_RELEASES),
    integration("topics", 5, "Topics and subscriptions.", "topics", CORE, OLD_RELEASES),
    integration("schedules", 4, "Schedules and time zones.", "schedules", "center common"),
    integration("push", 4, "Tasks that are sent to web services.", "push", "programs", LIBCURL),
    integration("outbox", 3, "The outbox in a real PostgreSQL.", "outbox", "programs packages", RUNTIMES, OLD_RELEASES),
    integration("amqp/protocol", 4, "AMQP with pika and Celery, at Baton and at RabbitMQ.",
                "amqp -amqp/clients -amqp/current_celery", "gateway client", RABBITMQ),
    *package_suites("system", "this machine's runtimes", "packages gateway"),
    integration("manual/applications", 6, "The README and the guides for programmers, typed as printed.",
                "manual -manual/cluster -manual/deploy -manual/upgrading", MANUAL, RABBITMQ, packages="archive package"),
    integration("manual/operations", 5, "The guides and runbooks for operators, typed as printed.",
                "manual/cluster manual/deploy manual/upgrading", MANUAL, OLD_RELEASES, KUBERNETES, packages="image archive package"),
    integration("deployment", 7, "Units, images, Compose and Kubernetes.", "deployment", "deploy", KUBERNETES, packages="image"),
    integration("library", 3, "Programs that use the installed C++ library.", "installed_client", "cmake client"),
    integration("releases", 8, "The data, clients and commands of earlier releases.",
                "releases -releases/go_back -releases/upgrade_under_load", f"{CORE} client gateway programs tests/formats"),
]

DJANGO_PROJECT = integration("django", 3, "A Django project and its guide.",
                             "django_tasks", "packages/python", DJANGO, python=f"{CONDA}/django/bin/python3")
CELERY = integration("amqp/celery", 2, "The current Celery, at Baton and at RabbitMQ.", "amqp/current_celery", "gateway", RABBITMQ)

OTHER_CLIENTS = [
    DJANGO_PROJECT,
    under_asan(DJANGO_PROJECT),
    CELERY,
    under_asan(CELERY),
    integration("amqp/clients", 2, "AMQP clients in other languages, at Baton and at RabbitMQ.",
                "amqp/clients", "gateway", RABBITMQ, packages="amqp"),
    integration("frameworks/python", 4, "The Python package with Django, Flask, FastAPI, Sentry, pydantic, eventlet and gevent.",
                "frameworks -frameworks/js", "packages/python docs/guides/frameworks.md", FRAMEWORKS,
                python=f"{CONDA}/frameworks/bin/python3"),
    integration("frameworks/js", 4, "The JavaScript package with Next.js, NestJS, Sentry, Jest and Vitest, and on Bun and Deno.",
                "frameworks/js", "packages/js docs/guides/frameworks.md tests/integration/frameworks"),
    integration("shop", 2, "The example application, from its one command and as a copy.", "shop", "examples packages",
                packages="wheel", options="-n0"),
    *package_suites("oldest", "the oldest Python and Node.js", "packages", f"PATH={CONDA}/oldest-node/bin:$PATH {PYTHON}"),
    *package_suites("newest", "the newest Python and Node.js", "packages", f"PATH={CONDA}/newest-runtimes/bin:$PATH python3"),
]

REHEARSALS = [
    integration("copies/scripts", 4, "Short runs of the scripts for three copies.", "copies/scripts", "bench", LOAD),
    integration("moves/scripts", 3, "Short runs of the soak, and of the benchmarks of drains and backups.", "moves/scripts", "bench"),
    Suite("soak", 10, "The shop's tasks on three machines with short retention: nothing is lost, and nothing keeps growing.",
          [Check(f"scripts/dev soak --seed {SMALL_SEED}", r"^Nothing keeps growing\.")], [PRODUCT, NODE], "smoke",
          f"{CORE} gateway client packages examples tests/integration/soak"),
    integration("soak-checks", 5, "The soak finds a planted leak and a lost task, and is not fooled by noise.", "soak", "examples"),
    Suite("go-back", 5, "The real programs of each release take their data back.",
          [Check("scripts/dev go-back", "^Going back to ")], [PRODUCT, OLD_RELEASES], "smoke test", CORE),
    Suite("upgrade", 3, "An upgrade under load from each release, back and forth.",
          [Check(f"scripts/dev upgrade {old.version}", r"^[1-9][\d,]* tasks: ") for old in RELEASES],
          [PRODUCT, OLD_RELEASES], "smoke test", CORE),
    Suite("systemd", 10, "An upgrade of the Debian package under systemd.",
          [Check("scripts/dev rehearse systemd")], [PRODUCT, OLD_RELEASES], "smoke rig guest package", "deploy"),
    Suite("rollout", 5, "An upgrade of the manifests under Kubernetes' controllers.",
          [Check("scripts/dev rehearse rollout")], [PRODUCT, OLD_RELEASES, KUBERNETES], "smoke test rig image", "deploy"),
    Suite("real-kernel", 15, "Power cuts, and faults of processes, networks and disks.",
          [Check(f"scripts/dev {verb} --seconds 360 --seed {SMALL_SEED}") for verb in ("power-cut", "faults")],
          [PRODUCT], "rig", "tests/rig"),
    integration("memory", 2, "Centers that are short of memory.", "memory -memory/cgroup", CORE),
    integration("memory-limit", 4, "Centers in cgroups with a real limit of memory.", "memory/cgroup", "center manager", packages="guest"),
    Suite("overload", 6, "Thousands of clients reconnect at once, and producers offer twice the sustainable rate.",
          [Check("scripts/dev bench overload")], [PRODUCT, release("herd surge", 1)]),
]

TOOLS_AND_SYSTEMS = [
    Suite("reference", 0.2, "The generated parts of the reference match the programs.", [Check("scripts/dev reference --check")],
          [PRODUCT], covers=f"{CORE} programs gateway deploy docs/reference"),
    integration("checks", 4, "The scripts, the linters and the test harness find what they should.",
                "checks harness", f"scripts docs .ci conftest.py pytest.ini {CMAKE}", release("base_test baton_sim", 3),
                packages="lint sanitizers"),
    integration("bench", 2, "Short runs of the benchmarks.", "bench", "bench", LOAD, release("memory_bench", 1),
                packages="bench-python timeline"),
    Suite("instructions", 8, "The hot paths need no more instructions than the kept counts.", [Check("scripts/dev bench instructions")],
          [PRODUCT, LOAD, release("baton_library_bench", 1)], "profile", f"{CORE} client"),
    replace(integration("install", 6, "The Debian package, the archive and a clone.", "package",
                        "cmake client deploy", packages="package archive"), compile_minutes=15),
    integration("gcc", 3, "The plain build with g++ has no warning, and its library works with both compilers.",
                "installed_client/installed_client", f"{CORE} agent backup client gateway programs {CMAKE}",
                Build("CXX=$(command -v g++-16 || echo g++) cmake -B build/gcc -DBATON_WERROR=ON && "
                      "cmake --build build/gcc --parallel $(nproc)", 45),
                python=f"BATON_BIN=build/gcc/bin {PYTHON}"),
    Suite("arm64", 1, "The product compiles for arm64.",
          [Check("install_toolchain && cmake --preset arm64 --log-level=WARNING && scripts/lib/build.py build/arm64 baton_product")],
          [NODE], "build arm64", f"common {CMAKE}", compile_minutes=8),
    *(Suite(f"debian-{version}", 6, f"Both commands of the README on a bare Debian {version}.",
            [Check(f"SUITE={codename} scripts/dev fresh {user} 'scripts/run.sh && scripts/test.sh'")],
            packages="fresh", covers=f"scripts {CMAKE}", compile_minutes=20)
      for version, codename, user in ((12, "bookworm", ""), (13, "trixie", "--sudo"))),
]

SUITES = [SMOKE, *ALWAYS_IN_CI, *SIMULATIONS, *REAL_DAEMONS, *OTHER_CLIENTS, *REHEARSALS, *TOOLS_AND_SYSTEMS,
          *map(under_asan, REAL_DAEMONS), *map(under_tsan, REAL_DAEMONS)]
