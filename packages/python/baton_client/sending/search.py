"""Finds tasks by their arguments and by other filters, page by page."""

import json
from collections.abc import AsyncGenerator, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Generic

from ..errors import PartialSearch, invalid
from ..transport.waiting import ASYNC, BLOCKING, Waiter, block
from ..values import Object, encode
from ..values.typed import Reader
from .backend import Backend
from .call import R
from .run import Run

_PAGE_MAX = 200


def conditions_of(where: object) -> str:
    """Returns a JSON object of paths and texts. The values are converted as arguments are, so they equal those of the payloads."""
    if not isinstance(where, Mapping):
        raise invalid('where must be a dictionary, such as {"customer": 4711}')
    return encode(dict(_flatten(json.loads(encode(dict(where), "where")), ""))).decode()


def _flatten(fields: Object, prefix: str) -> Iterator[tuple[str, str]]:
    for name, value in fields.items():
        if isinstance(value, dict) and value:
            yield from _flatten(value, f"{prefix}{name}.")
        elif isinstance(value, (dict, list)):
            raise invalid(f"where needs a single value for {prefix + name!r}. That value is also found as an item of a list")
        else:
            yield prefix + name, value if isinstance(value, str) else json.dumps(value)


@dataclass(frozen=True)
class FoundTask(Generic[R]):
    """A task as it was when it was found. `info` is the task as the REST API lists it, and `run` is its handle."""
    id: str
    function: str
    queue: str
    state: str
    status: str
    run: Run[R] = field(repr=False)
    info: Object = field(repr=False, compare=False)


class Search(Generic[R]):
    """Each `for` or `async for` over it searches anew, and leaving the loop ends the search.

    With `where`, these tell how far it has come: `searched` payloads, about `percent` of all, `back_to` a time. `partial` says that
    some payloads were out of reach.
    """

    def __init__(self, backend: Backend, filters: Object, limit: int | None, allows_partial: bool, read: Reader | None) -> None:
        if limit is not None and not (isinstance(limit, int) and limit >= 0):
            raise invalid(f"limit must be a whole number from 0 up, not {limit!r}")
        self._backend, self._limit, self._allows_partial, self._read = backend, limit, allows_partial, read
        self._filters = {name: value for name, value in filters.items() if value is not None}
        self._note({})

    def __bool__(self) -> bool:
        raise TypeError("a search has not run yet, so it is neither true nor false. Use list(app.tasks(..., limit=1))")

    def __iter__(self) -> Iterator[FoundTask[R]]:
        tasks = self._tasks(BLOCKING)
        while task := block(anext(tasks, None)):
            yield task

    def __aiter__(self) -> AsyncGenerator[FoundTask[R], None]:
        return self._tasks(ASYNC)

    def _note(self, progress: Object) -> None:
        self.searched: int = progress.get("searched", 0)
        self.percent: int = progress.get("percent", 0)
        self.back_to = datetime.fromisoformat(progress["backTo"]) if "backTo" in progress else None
        self.partial: bool = progress.get("partial", False)

    async def _tasks(self, waiter: Waiter) -> AsyncGenerator[FoundTask[Any], None]:
        """It holds nothing while it yields, so its caller may leave at any time."""
        query, count = dict(self._filters), 0
        self._note({})
        while count != self._limit:
            left = None if self._limit is None else self._limit - count
            page = await self._backend.list_tasks(waiter, query | {"limit": min(left or _PAGE_MAX, _PAGE_MAX)})
            self._note(page.get("search", {}))
            for task in page["tasks"][:left]:
                count += 1
                run: Run[Any] = Run(self._backend, task["taskId"], _read=self._read)
                yield FoundTask(run.id, task.get("taskType", ""), task.get("queue", ""), task["state"], task["status"], run, task)
            if "next" not in page:
                break
            query["cursor"] = page["next"]
        if self.partial and not self._allows_partial and count != self._limit:
            raise PartialSearch("tasks may be missing, because a manager that has payloads cannot be reached. "
                                "Search again later, or pass allow_partial=True")
