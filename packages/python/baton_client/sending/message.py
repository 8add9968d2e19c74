"""A message for a workflow's inbox."""

import os

from ..transport.waiting import Waiter
from ..values import check_name, encode
from .backend import Backend

_BYTES_MAX = 4096


class Message:
    """It has one id for all its repetitions, so a task takes it only once."""

    def __init__(self, name: str, value: object) -> None:
        self._name, self._value, self._id = check_name(name), encode(value, "the message's value", _BYTES_MAX), os.urandom(16).hex()

    async def post(self, waiter: Waiter, backend: Backend, task_id: str, starts: bool = False) -> None:
        await backend.message(waiter, task_id, self._name, self._value, self._id, starts)
