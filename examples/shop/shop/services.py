"""Stand-ins for a mail server and a payment provider. They write files, and fail as real services do."""

import errno
import os
import random
from email.message import EmailMessage
from smtplib import SMTPRecipientsRefused, SMTPServerDisconnected

from . import DATA

FAILURE_RATE = float(os.environ.get("SHOP_FAILURE_RATE", "0.05"))
CARD_LIMIT_CENTS = 50_000


class CardDeclined(Exception):
    pass


def deliver_mail(message_id: str, address: str, subject: str, text: str) -> None:
    if has_bad_luck():
        raise SMTPServerDisconnected("Connection unexpectedly closed")
    if address.endswith(".invalid"):
        raise SMTPRecipientsRefused({address: (550, b"No such user")})
    save_mail(message_id, address, subject, text)


def charge_card(key: str, customer: int, cents: int) -> None:
    """Charges once for each key. The timeout comes after the charge, so the caller cannot know whether it has happened."""
    if cents > CARD_LIMIT_CENTS:
        raise CardDeclined(f"{cents} cents exceed the limit of the card")
    save(f"payments/{key}.charge", f"{cents} cents from customer {customer}\n")
    if has_bad_luck():
        raise TimeoutError("the payment provider did not answer")


def refund(charge_key: str) -> None:
    if has_bad_luck():
        raise ConnectionResetError(errno.ECONNRESET, "the payment provider closed the connection")
    save(f"payments/{charge_key}.refund", "refunded\n")


def has_bad_luck() -> bool:
    return random.random() < FAILURE_RATE


def save_mail(message_id: str, address: str, subject: str, text: str) -> None:
    message = EmailMessage()
    message["From"], message["To"], message["Subject"] = "shop@example.com", address, subject
    message.set_content(text)
    save(f"mail/{message_id}.eml", message.as_string())


def save(name: str, text: str) -> None:
    path = DATA / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
