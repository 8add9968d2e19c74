"""Lets coroutines see the outcomes of their steps in the order of the steps' ends, so that a race has the same winner in a replay."""

import asyncio
import math
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from ..quiet import Quiet

NEW = math.inf  # Steps that have to run come after all outcomes, and start together.


class Turns:
    """It serves the coroutines of one loop."""

    def __init__(self) -> None:
        self._ends: dict[asyncio.Future[None], float] = {}
        self._unready: set[asyncio.Future[None]] = set()
        self._quiet = Quiet(self._call_next)

    @asynccontextmanager
    async def after(self, end: float) -> AsyncIterator[None]:
        """Waits for its turn after the block, and lets no later outcome overtake it meanwhile."""
        loop = asyncio.get_running_loop()
        self._ends[turn := loop.create_future()] = end
        self._unready.add(turn)
        try:
            yield
            self._unready.remove(turn)
            self._quiet.stir(loop)
            await turn
        finally:
            self._unready.discard(turn)
            del self._ends[turn]
            self._quiet.stir(loop)

    def _call_next(self) -> None:
        waiting = [turn for turn in self._ends if not turn.done()]
        if waiting and (first := min(waiting, key=self._ends.__getitem__)) not in self._unready:
            for turn in waiting if self._ends[first] == NEW else [first]:
                turn.set_result(None)
