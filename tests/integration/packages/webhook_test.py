"""Verifying webhooks that npm's standardwebhooks has signed."""
import base64
import time

from tests.integration.packages.shops import Row, Shop, raises
from tests.integration.packages.user_project import run_in

KEY, OTHER_KEY = ("whsec_" + base64.b64encode(bytes(range(first, first + 32))).decode() for first in (224, 0))
BODY = '{"name": "Zoë 🎉"}\r\n'
SIGN = """const [key, time, body] = process.argv.slice(1);
console.log(new (require("standardwebhooks").Webhook)(key).sign("msg_1", new Date(1000 * time), body));"""


def signed(shop: Shop, age: int = 0) -> Row:
    sent_at = str(int(time.time()) - age)
    signature = run_in(shop.project, "node", "-e", SIGN, KEY, sent_at, BODY).strip()
    return {"Webhook-Id": "msg_1", "Webhook-Timestamp": sent_at, "Webhook-Signature": signature}


def test_only_a_genuine_and_recent_webhook_is_accepted(shop: Shop):
    headers, old = signed(shop), signed(shop, age=310)
    signature = headers["Webhook-Signature"]

    def verify(body: object = BODY, changed: Row | None = None, key: str | None = KEY, **options: str) -> str:
        return shop.sender.call("verify_webhook", body, headers | (changed or {}), key, options)

    for key in (KEY, KEY.removeprefix("whsec_"), KEY.rstrip("="), f"\ufeff{OTHER_KEY}\r\n{KEY}\r\n"):
        assert verify(key=key) == "msg_1"
    assert verify(changed={"Webhook-Signature": f"v1a,AAAA {old['Webhook-Signature']} {signature}"}) == "msg_1"
    assert verify(changed=old, tolerance="1h") == "msg_1"
    changes = [old, signed(shop, age=-3600), {"Webhook-Signature": signature.replace("v1,", "v2,")},
               {"Webhook-Timestamp": str(int(headers["Webhook-Timestamp"]) + 1)},
               *({name: value} for name in headers for value in ("", "v1,", "ü", "nan", "9" * 5000))]
    for wrong in [{"body": BODY.strip()}, {"key": OTHER_KEY}, *({"changed": changed} for changed in changes)]:
        with raises(code="unauthenticated"):
            verify(**wrong)
    for wrong in [{"body": {"name": "parsed"}}, *({"key": key} for key in (None, "", "\n", "whsec_", "whsec_A", "whsec_====", KEY + "!"))]:
        with raises(code="invalid_argument") as error:
            verify(**wrong)
        assert KEY not in error["message"], error
