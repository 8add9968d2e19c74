"""Values that JSON lacks, annotations in all their forms, and decorated functions."""

import asyncio
import dataclasses
import enum
import functools
import importlib
import json
import sys
import typing
from collections.abc import Mapping, Sequence
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from typing import Annotated, Any, Generic, Literal, NamedTuple, NewType, NotRequired, Optional, TypedDict, TypeVar
from uuid import UUID

import pytest

from baton_client import App, TaskFailed, current_job
from support import raises

ID = UUID(int=7)
NOON = datetime(2027, 1, 8, 12, 0, 0, 5, timezone(timedelta(hours=2)))
T = TypeVar("T")


class Size(enum.Enum):
    SMALL = "s"
    SQUARE = (2, 2)


class Level(enum.IntEnum):
    NONE = 0


class Right(enum.Flag):
    READ = 1
    WRITE = 2


@dataclasses.dataclass(frozen=True)
class Order:
    id: UUID
    total: Decimal
    parts: "tuple[Order, ...]" = ()
    seen: date | None = dataclasses.field(init=False, default=None)


@dataclasses.dataclass
class Page(Generic[T]):
    first: T
    rest: list[T]


class Point(NamedTuple):
    size: Size
    at: time


class Paid(TypedDict):
    kind: Literal["paid"]
    what: Decimal
    day: NotRequired[date]


class Lost(TypedDict):
    kind: Literal["lost"]
    what: UUID


SEEN = Order(ID, Decimal("1"))
object.__setattr__(SEEN, "seen", NOON.date())
ORDER = Order(ID, Decimal("0.10"), (SEEN,))
ORDER_JSON = {"id": str(ID), "total": "0.10", "parts": [{"id": str(ID), "total": "1", "parts": [], "seen": "2027-01-08"}], "seen": None}
CASES = [
    (UUID, ID, str(ID)),
    (datetime, NOON, "2027-01-08T12:00:00.000005+02:00"),
    (datetime, datetime(2027, 1, 8), "2027-01-08T00:00:00"),
    (date, NOON.date(), "2027-01-08"),
    (date, NOON, "2027-01-08T12:00:00.000005+02:00"),
    (time, time(9, 30), "09:30:00"),
    (timedelta, timedelta(days=1, microseconds=1), 86400.000001),
    (Decimal, Decimal("12345678901234567890.10"), "12345678901234567890.10"),
    (Size, Size.SMALL, "s"),
    (Size, Size.SQUARE, [2, 2]),
    (Level, Level.NONE, 0),
    (Right, Right.READ | Right.WRITE, 3),
    (Order, ORDER, ORDER_JSON),
    (Page[UUID], Page(ID, [ID]), {"first": str(ID), "rest": [str(ID)]}),
    (Point, Point(Size.SMALL, time(1)), ["s", "01:00:00"]),
    (list[Paid | Lost], [{"kind": "lost", "what": ID}, {"kind": "paid", "what": Decimal(1), "day": NOON.date()}],
     [{"kind": "lost", "what": str(ID)}, {"kind": "paid", "what": "1", "day": "2027-01-08"}]),
    (dict[UUID, list[Size]], {ID: [Size.SMALL]}, {str(ID): ["s"]}),
    (dict[int, str], {1: "1"}, {"1": "1"}),
    (dict[str, int], {"1": 1}, {"1": 1}),
    (dict[Level, float], {Level.NONE: 0.5}, {"0": 0.5}),
    (tuple[int, UUID], (1, ID), [1, str(ID)]),
    (tuple, (1, 2), [1, 2]),
    (Sequence[UUID | None], [None, ID], [None, str(ID)]),
    (Optional[UUID], None, None),
    (int | UUID, ID, str(ID)),
    (UUID | int, 7, 7),
    (datetime | date, NOON.date(), "2027-01-08"),
    (Annotated[UUID, "a note"], ID, str(ID)),
    (list[NewType("UserId", UUID)], [ID], [str(ID)]),
    (Literal[Size.SMALL], Size.SMALL, "s"),
    (typing.List[typing.Any], [{"a": 1}], [{"a": 1}]),
    (int, "not checked", "not checked"),
]


@pytest.fixture
def app():
    return App(convert=True)


def identity(hint):
    def same(value: hint) -> hint:
        same.got = value
        return value
    return same


def outcome(app, recorder, function, *args, **kwargs):
    run = app.task(attempts=1)(function).send(*args, **kwargs)
    recorder.drain()
    return run.result()


@pytest.mark.parametrize("hint, value, plain", CASES, ids=repr)
def test_a_value_travels_as_plain_json_and_comes_back_by_its_annotation(app, recorder, hint, value, plain):
    function = identity(hint)
    assert repr(outcome(app, recorder, function, value)) == repr(function.got) == repr(value)
    assert json.loads(recorder.sent[0].payload) == {"value": plain}


def test_without_convert_a_handler_and_its_sender_get_plain_json():
    app, function = App(), identity(Order)
    with app.testing() as recorder:
        assert outcome(app, recorder, function, ORDER) == function.got == ORDER_JSON
        assert app.run(1, returns=Order).result() == ORDER


def test_what_javascript_writes_is_converted_too(app, recorder):
    def read(at: datetime, price: Decimal, **others: UUID) -> str:
        return repr((at, price, others))

    expected = (datetime(2027, 1, 8, tzinfo=timezone.utc), Decimal("0.1"), {"user": ID})
    assert outcome(app, recorder, read, "2027-01-08T00:00:00.000Z", 0.1, user=str(ID)) == repr(expected)


@pytest.mark.parametrize("hint, value", [(UUID, "seven"), (Order, ORDER_JSON | {"new": 1}), (Size | UUID, 1), (list[date], ["today"])])
def test_a_value_that_does_not_fit_fails_the_attempt_and_is_named(app, recorder, hint, value):
    with raises("task_failed", "the argument 'value' of 'same' cannot be converted", TaskFailed):
        outcome(app, recorder, identity(hint), value)


def test_steps_and_gathers_give_the_same_types_in_the_first_run_and_in_a_replay(app, recorder):
    child, seen = app.task(identity(Order)), []

    def load(id: UUID) -> Order:
        return ORDER

    async def now() -> datetime:
        return NOON

    async def flow() -> None:
        job = current_job()
        seen.append([await job.step_async("annotated", functools.partial(load, ID)), await job.step_async("async", now),
                     await job.step_async("told", lambda: [ID], returns=list[UUID]), await job.step_async("plain", lambda: ID)])
        seen.append(await job.gather_async("children", [child.call(ORDER)]))

    outcome(app, recorder, flow)
    assert seen == 2 * [[ORDER, NOON, [ID], str(ID)]] + [[ORDER]]


def test_a_step_with_a_wrong_type_is_not_repeated_and_its_error_cannot_be_caught(app, recorder):
    calls = []

    @app.task(attempts=2)
    def flow() -> None:
        try:
            current_job().step("pay", lambda: calls.append(1) or "seven", returns=UUID)
        except Exception:
            pass

    run = flow.send()
    recorder.drain()
    with raises("task_failed", "the result of the step 'pay' cannot be converted"):
        run.result()
    assert calls == [1]


@pytest.fixture
def load(tmp_path, monkeypatch, app):
    """Writes and imports a module, which can import the test's app from `holder`."""
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    monkeypatch.setitem(sys.modules, "holder", type("Holder", (), {"app": app}))

    def write_and_import(text):
        (tmp_path / "written.py").write_text(text)
        return importlib.reload(sys.modules["written"]) if "written" in sys.modules else importlib.import_module("written")

    yield write_and_import
    sys.modules.pop("written", None)


LATE_NAMES = """
import dataclasses, typing
from holder import app
if typing.TYPE_CHECKING:
    from collections.abc import Sequence
    from uuid import UUID
    from database import Session, Row

@app.task(attempts=1)
def ship(box: Box, session: Session | None = None, row: Row = None) -> Sequence[Box]:
    return [box]

@dataclasses.dataclass
class Box:
    id: UUID
    inner: Box | None
"""


@pytest.mark.parametrize("prefix", ["from __future__ import annotations"] + [""] * (sys.version_info >= (3, 14)))
def test_annotations_may_name_what_comes_later_or_only_for_the_type_checker(load, recorder, prefix):
    module = load(prefix + LATE_NAMES)
    box = module.Box(ID, module.Box(ID, None))
    runs = [module.ship.send(box), module.ship.send(box, row=1)]
    recorder.drain()
    assert runs[0].result() == [box]
    with raises("task_failed", "'row'.*'Row' is not defined: import it when the program runs"):
        runs[1].result()


if sys.version_info >= (3, 12):
    def test_the_aliases_of_type_statements_are_followed(load, recorder):
        module = load("from holder import app\nfrom uuid import UUID\ntype Tree[T] = T | list[Tree[T]]\n"
                      "@app.task\ndef same(tree: Tree[UUID]) -> Tree[UUID]: return tree")
        run = module.same.send([ID, [ID]])
        recorder.drain()
        assert run.result() == [ID, [ID]]


RELOADED = """
from holder import app
@app.task
def version(): return {}
@app.topic("orders").on("billing")
def bill(event): pass
@app.on_worker_start
def start(): pass
"""


def test_a_reloaded_module_replaces_its_tasks_and_hooks_but_a_second_task_of_a_name_is_refused(app, load, recorder):
    load(RELOADED.format(1))
    module = load(RELOADED.format(2))
    run = module.version.send()
    recorder.drain()
    assert run.result() == 2 and list(app.internals.start_hooks) == [module.start]
    with raises("invalid_argument", "already has a task named 'version'"):
        load(RELOADED.format(3) + "@app.task\ndef version(): pass")


class Session:
    pass


def decorator(call):
    def decorate(function):
        return functools.wraps(function)(lambda *args, **kwargs: call(function, args, kwargs))
    return decorate


supplies_first = decorator(lambda function, args, kwargs: function(Session(), *args, **kwargs))
supplies_keyword = decorator(lambda function, args, kwargs: function(*args, session=Session(), **kwargs))
reads_position = decorator(lambda function, args, kwargs: args[0] and function(*args, **kwargs))
reads_keyword = decorator(lambda function, args, kwargs: kwargs["user"] and function(*args, **kwargs))


def annotated_first(session: Session, user: UUID, lang: str = "en") -> Any:
    return repr((user, lang, current_job().headers))


def bare_first(session, user: UUID, lang: str = "en") -> Any:
    return annotated_first(session, user, lang)


def last(user: UUID, session, lang: str = "en") -> Any:
    return annotated_first(session, user, lang)


async def alone(user: UUID, lang: str = "en") -> Any:
    await asyncio.sleep(0)
    return annotated_first(None, user, lang)


@pytest.mark.parametrize("function, args, kwargs", [
    (supplies_first(annotated_first), (ID, "de"), {}), (supplies_first(annotated_first), (), {"user": ID, "lang": "de"}),
    (supplies_first(bare_first), (ID,), {"lang": "de"}), (supplies_keyword(last), (ID,), {"lang": "de"}),
    (reads_position(alone), (ID, "de"), {}), (reads_keyword(alone), (), {"user": ID, "lang": "de"})])
def test_a_decorated_function_is_called_the_way_that_the_send_was_written(app, recorder, function, args, kwargs):
    assert outcome(app, recorder, function, *args, **kwargs) == repr((ID, "de", {}))
    assert recorder.sent[0].arguments == {"user": str(ID), "lang": "de"}


def test_without_convert_a_decorator_gets_keywords_unless_it_has_to_supply_an_argument():
    app = App()
    with app.testing() as recorder:
        assert outcome(app, recorder, reads_keyword(alone), 7) == repr((7, "en", {}))
        assert outcome(app, recorder, supplies_first(bare_first), 7) == repr((7, "en", {}))
        with raises("invalid_argument", "unexpected keyword"):
            app.task(supplies_keyword(last)).send(7, language="de")


@pytest.mark.parametrize("convert", [False, True])
def test_a_decorator_that_passes_its_arguments_on_changes_neither_their_names_nor_their_check(convert):
    @App(convert=convert).task
    @decorator(lambda function, args, kwargs: function(*args, **kwargs))
    def report(options: Mapping, day: date | None = None) -> None: ...

    assert report.call({"a": 1}).arguments == {"options": {"a": 1}}
    with raises("invalid_argument", "missing a required argument: 'options'"):
        report.call(day=None)


@pytest.mark.parametrize("hint", [Session | None, Annotated[Session, "a note"], typing.Callable[[], int], typing.IO[str]], ids=repr)
def test_a_decorator_may_supply_whatever_json_cannot_fill(app, recorder, hint):
    def greet(session: hint, user: UUID) -> str:
        return repr(user)

    assert outcome(app, recorder, supplies_first(greet), ID) == repr(ID)


@pytest.mark.parametrize("hint", [set[int], frozenset[int], set[int] | None], ids=repr)
def test_a_set_is_not_taken_for_what_a_decorator_supplies(app, hint):
    def notify(users: hint, urgent=False):
        pass

    decorated = functools.wraps(notify)(lambda *args, **kwargs: notify(*args, **kwargs))
    assert app.task(decorated).call([1, 2]).arguments == {"users": [1, 2]}
