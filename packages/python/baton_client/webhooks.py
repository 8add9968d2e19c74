"""Verifies the requests of `baton consume --post`, which are signed as Standard Webhooks 1.0 says."""

import base64
import hmac
import re
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import Any, Protocol

from .errors import BatonError, invalid
from .values import Duration, seconds, utf8


class Headers(Protocol):
    def items(self) -> Iterable[tuple[str, Any]]: ...


def verify_webhook(body: bytes | str, headers: Headers, key: str | bytes, *, tolerance: Duration = 300) -> str:
    """Returns the header webhook-id of a genuine request. Raises a BatonError with the code `unauthenticated` for any other.

    `body` is the body as it arrived. `key` is the text of the signing key's file, and may have several keys, one on each line.
    """
    keys = _decode_keys(key.decode(errors="replace") if isinstance(key, bytes) else key)
    if not isinstance(body, (str, bytes, bytearray, memoryview)):
        raise invalid("a signature covers the bytes of the body, so pass the body as it arrived, before it is parsed")
    given = {name.lower(): str(value).strip() for name, value in headers.items()}
    message_id, sent_at, signatures = (given.get(f"webhook-{name}", "") for name in ("id", "timestamp", "signature"))
    if not (message_id and signatures and re.fullmatch("[0-9]{1,15}", sent_at)):
        raise _refused("one of the headers webhook-id, webhook-timestamp and webhook-signature is missing or malformed")
    if abs(time.time() - int(sent_at)) > seconds(tolerance):
        raise _refused(f"its timestamp is more than {seconds(tolerance):g} s away from this machine's clock")
    signed = utf8(f"{message_id}.{sent_at}.") + (utf8(body) if isinstance(body, str) else body)
    expected = [b"v1," + base64.b64encode(hmac.digest(each, signed, "sha256")) for each in keys]
    if not any(hmac.compare_digest(ours, theirs) for ours in expected for theirs in utf8(signatures).split()):
        raise _refused("no signature matches the key and the body")
    return message_id


def _decode_keys(text: str | None) -> list[bytes]:
    words = [word.removeprefix("whsec_").rstrip("=") for word in (text or "").removeprefix("\ufeff").split()]
    with suppress(ValueError):
        if words and all(words):
            return [base64.b64decode(word + "=" * (-len(word) % 4), validate=True) for word in words]
    raise invalid("the signing key is empty or malformed: it must be whsec_ followed by Base64")


def _refused(reason: str) -> BatonError:
    return BatonError(f"the webhook is refused: {reason}", code="unauthenticated")
