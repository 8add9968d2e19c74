"""Tasks whose arguments, steps and results are models of pydantic."""
from datetime import datetime
from decimal import Decimal
from enum import Enum
from uuid import UUID

from baton_client import App, current_job
from pydantic import BaseModel, ConfigDict, Field, SecretStr

app = App(convert=True)


class Size(Enum):
    SMALL = "small"


class Line(BaseModel):
    model_config = ConfigDict(strict=True)
    size: Size
    price: Decimal = Field(gt=0)


class Order(BaseModel):
    id: UUID
    placed_at: datetime = Field(alias="placedAt")
    lines: list[Line]


class Login(BaseModel):
    password: SecretStr = Field(repr=False)


class Receipt(BaseModel):
    order: UUID
    year: int
    total: Decimal = Field(serialization_alias="sum")


class Rename(BaseModel):
    name: str


class Update(BaseModel):
    model_config = ConfigDict(serialize_by_alias=True)
    name: str
    age: int = Field(0, serialization_alias="years")
    email: str | None = None


@app.task
def changes(update: Rename | Update) -> dict:
    return update.model_dump(exclude_unset=True, by_alias=False)


@app.task
def bill(order: Order) -> Receipt:
    return Receipt(order=order.id, year=order.placed_at.year, total=sum(line.price for line in order.lines))


@app.task
def log_in(login: Login) -> None:
    pass


@app.task
def echo(orders: dict[str, list[Order | None]]) -> dict[str, list[Order | None]]:
    return orders


@app.task
def bill_in_steps(order: Order) -> list[Receipt]:
    def annotated() -> Receipt:
        return bill(order)

    job = current_job()
    receipts = [job.step("annotated", annotated), job.step("declared", lambda: bill(order), returns=Receipt)]
    assert receipts == [bill(order)] * 2, receipts  # This runs before the sleep, and again with the saved results.
    job.sleep("pause", "10ms")
    return receipts
