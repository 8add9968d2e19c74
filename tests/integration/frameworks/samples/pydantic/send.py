"""Sends the models, and checks that models come back."""
from datetime import UTC, datetime
from decimal import Decimal
from uuid import UUID

from shop import Line, Order, Receipt, Size, Update, bill, bill_in_steps, changes, echo

order = Order(id=UUID(int=7), placedAt=datetime(2026, 5, 4, tzinfo=UTC), lines=[Line(size=Size.SMALL, price=Decimal("0.10"))] * 3)
receipt = Receipt(order=order.id, year=2026, total=Decimal("0.30"))
assert bill.send(order).result(timeout=60) == receipt
assert echo.send({"open": [order, None]}).result(timeout=60) == {"open": [order, None]}
assert bill_in_steps.send(order).result(timeout=60) == [receipt, receipt]
assert changes.send(Update(name="Bea", age=5)).result(timeout=60) == {"name": "Bea", "age": 5}
print("models came back")
