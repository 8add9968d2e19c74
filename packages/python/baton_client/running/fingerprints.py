"""The fingerprint of an error, such as "HTTPError 404 in push". Dead tasks are grouped by it, so it has nothing that differs between tasks.

An error whose class says nothing and that has no code gets none. The cluster then groups by the reason, which tells such errors apart.
"""

import errno
import os
import re
import traceback
from contextlib import suppress
from enum import Enum
from types import FrameType

from ..endings import GiveUp, Retry, decisive
from ..errors import BatonError, ChildFailed, TaskFailed, WaitTimedOut
from ..values import utf8
from .claim import Operation
from .masking import masked

_BYTES_MAX = 200
_CAUSES_MAX = 5
_SAVED = "baton_fingerprint"
_VAGUE = (BaseException, Exception, RuntimeError, GiveUp, ChildFailed, TaskFailed, WaitTimedOut)
_STATUSES = ["status_code", "statusCode", "status", "http_status", "response.status_code", "response.status", "resp.status", "smtp_code"]
_CODES = ["response.Error.Code", "sqlstate", "pgcode", "orig.sqlstate", "orig.pgcode", "sqlite_errorname", "code", "errno", "reason.errno",
          "returncode", "status"]
_NUMBER = re.compile(r"-?[1-9][0-9]{0,4}")
# A number, an SQLSTATE, or words with at most one short number. An id or a key has more digits.
_CODE = re.compile(rf"{_NUMBER.pattern}|[0-9A-Z]{{5}}|[A-Za-z][A-Za-z_.-]{{0,47}}([0-9]{{1,5}}[A-Za-z_.-]{{0,32}})?")
_LIBRARY = re.compile(rf"^<|[/\\](site|dist)-packages[/\\]|^{re.escape(os.path.dirname(traceback.__file__) + os.sep)}")


def fingerprint_of(error: BaseException, module: str) -> str:
    """Returns "" if the error has none, and never raises. `module` is the handler's, whose package is no library wherever it is."""
    with suppress(Exception):
        chain = [decisive(error)]
        while len(chain) < _CAUSES_MAX and _SAVED not in vars(chain[-1]) and (cause := _wrapped_by(chain[-1])) is not None:
            chain.append(decisive(cause))
        if _SAVED in vars(chain[-1]):
            return str(vars(chain[-1])[_SAVED])
        code = _code_of(chain[-1])
        if code or type(chain[-1]) not in _VAGUE:
            function = next(filter(None, (_function_of(each, module) for each in reversed(chain))), "")  # A cause need not be raised.
            return " ".join(filter(None, [type(chain[-1]).__name__, code, function and f"in {function}"]))
    return ""


def fix_fingerprint(error: BaseException, fingerprint: str) -> None:
    """For an error that stands for another one, such as the saved error of a step."""
    vars(error)[_SAVED] = fingerprint


def with_fingerprint(failure: Operation, error: BaseException, module: str) -> Operation:
    if fingerprint := fingerprint_of(error, module):
        failure["fingerprint"] = utf8(masked(fingerprint))[:_BYTES_MAX].decode(errors="ignore")
    return failure


def _wrapped_by(error: BaseException) -> BaseException | None:
    if isinstance(error, Retry) and not error.__suppress_context__:  # It has no message that could tell two failures apart.
        return error.__context__
    return error.__cause__ if isinstance(error, (GiveUp, Retry)) else None


def _code_of(error: BaseException | None) -> str:
    """A library that wraps another one, as Django wraps a database driver, leaves the code in the cause."""
    if isinstance(error, BatonError):  # The code of a subclass only repeats its name.
        return error.cause or (error.code if type(error) is BatonError else "")
    for _ in range(_CAUSES_MAX):
        if error is None:
            break
        with suppress(Exception):  # smtplib has a code for each refused address.
            if _NUMBER.fullmatch(text := str(max(code for code, _ in vars(error)["recipients"].values()))):
                return text
        for paths, form in (_STATUSES, _NUMBER), (_CODES, _CODE):
            for path in paths:
                if form.fullmatch(text := _text_at(error, path)):
                    return text
        error = error.__cause__
    return ""


def _text_at(error: BaseException, path: str) -> str:
    with suppress(Exception):  # The member is missing, or is a property that raises.
        value: object = error
        for name in path.split("."):
            owner, value = value, value[name] if isinstance(value, dict) else getattr(value, name)
        if isinstance(value, int) and not isinstance(value, bool):
            # The system's numbers differ between hosts, and their names do not. These two modules have numbers of their own.
            is_system = name == "errno" and isinstance(owner, OSError) and type(owner).__module__ not in ("ssl", "socket")
            return errno.errorcode.get(value, "") if is_system else str(int(value))
        if isinstance(value, Enum):
            return value.name
        if isinstance(value, str):
            return value
    return ""


def _function_of(error: BaseException, module: str) -> str:
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__) if _package_of(frame) != "baton_client"]
    own = [frame for frame in frames if _package_of(frame) == module.partition(".")[0] or not _LIBRARY.search(frame.f_code.co_filename)]
    # A lambda or a comprehension counts as the function around it.
    names = [name for frame in own or frames for name in frame.f_code.co_qualname.split(".") if name.isidentifier()]
    return names[-1] if names else ""


def _package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__package__") or frame.f_globals.get("__name__")).partition(".")[0]
