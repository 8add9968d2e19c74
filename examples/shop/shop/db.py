"""The shop's SQLite database. Each function is one transaction, and is safe to repeat."""

import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager

from . import DATA

SCHEMA = """
PRAGMA journal_mode = WAL;
CREATE TABLE IF NOT EXISTS customers (id INTEGER PRIMARY KEY, email TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS products (id INTEGER PRIMARY KEY, name TEXT NOT NULL, cents INTEGER NOT NULL, stock INTEGER NOT NULL);
CREATE TABLE IF NOT EXISTS deliveries (
    id INTEGER PRIMARY KEY, product INTEGER NOT NULL REFERENCES products, quantity INTEGER NOT NULL CHECK (quantity > 0));
CREATE TABLE IF NOT EXISTS carts (
    customer INTEGER REFERENCES customers, product INTEGER REFERENCES products, quantity INTEGER NOT NULL CHECK (quantity > 0),
    PRIMARY KEY (customer, product));
CREATE TABLE IF NOT EXISTS orders (
    id INTEGER PRIMARY KEY, customer INTEGER NOT NULL REFERENCES customers,
    status TEXT NOT NULL DEFAULT 'placed', day TEXT NOT NULL DEFAULT CURRENT_DATE);
CREATE INDEX IF NOT EXISTS orders_by_day ON orders (day);
CREATE INDEX IF NOT EXISTS placed_orders ON orders (id) WHERE status = 'placed';
CREATE TABLE IF NOT EXISTS items (
    order_id INTEGER REFERENCES orders, product INTEGER REFERENCES products,
    quantity INTEGER NOT NULL, cents INTEGER NOT NULL, reserved INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (order_id, product));
"""


class NotFound(LookupError):
    pass


class Conflict(Exception):
    pass


def create() -> None:
    DATA.mkdir(parents=True, exist_ok=True)
    with closing(sqlite3.connect(DATA / "shop.sqlite")) as connection:
        connection.executescript(SCHEMA)


@contextmanager
def transaction(writes: bool = True) -> Iterator[sqlite3.Connection]:
    """Writers take turns. Readers neither wait for them nor hold them up."""
    with closing(sqlite3.connect(DATA / "shop.sqlite", timeout=20)) as connection, connection:
        connection.row_factory = sqlite3.Row
        connection.execute("PRAGMA foreign_keys = ON")
        connection.execute("BEGIN IMMEDIATE" if writes else "BEGIN")
        yield connection


def find(table: str, id: int) -> sqlite3.Row:
    with transaction(writes=False) as sql:
        row: sqlite3.Row | None = sql.execute(f"SELECT * FROM {table} WHERE id = ?", [id]).fetchone()
    if not row:
        raise NotFound(f"{id} is not among the {table}")
    return row


def save_customer(customer: int, email: str) -> None:
    with transaction() as sql:
        sql.execute("REPLACE INTO customers VALUES (?, ?)", [customer, email])


def email_of(customer: int) -> str:
    return str(find("customers", customer)["email"])


def save_product(product: int, name: str, cents: int) -> None:
    with transaction() as sql:
        sql.execute("INSERT INTO products VALUES (?, ?, ?, 0) ON CONFLICT DO UPDATE SET name = excluded.name, cents = excluded.cents",
                    [product, name, cents])


def add_stock(delivery: int, product: int, quantity: int) -> None:
    """Counts each delivery once."""
    with transaction() as sql:
        if sql.execute("INSERT INTO deliveries VALUES (?, ?, ?) ON CONFLICT DO NOTHING", [delivery, product, quantity]).rowcount:
            sql.execute("UPDATE products SET stock = stock + ? WHERE id = ?", [quantity, product])
        elif tuple(sql.execute("SELECT product, quantity FROM deliveries WHERE id = ?", [delivery]).fetchone()) != (product, quantity):
            raise Conflict(f"another delivery has the id {delivery}")


def put_in_cart(customer: int, product: int, quantity: int) -> None:
    with transaction() as sql:
        sql.execute("REPLACE INTO carts VALUES (?, ?, ?)", [customer, product, quantity])


def has_cart(customer: int) -> bool:
    with transaction(writes=False) as sql:
        return bool(sql.execute("SELECT 1 FROM carts WHERE customer = ?", [customer]).fetchone())


def place_order(order: int, customer: int) -> None:
    """Turns the customer's cart into the order, unless the order exists."""
    with transaction() as sql:
        if existing := sql.execute("SELECT customer FROM orders WHERE id = ?", [order]).fetchone():
            if existing["customer"] != customer:
                raise Conflict(f"another order has the id {order}")
            return
        sql.execute("INSERT INTO orders (id, customer) VALUES (?, ?)", [order, customer])
        if not sql.execute("""INSERT INTO items (order_id, product, quantity, cents)
                              SELECT ?, product, quantity, quantity * cents FROM carts JOIN products ON id = product
                              WHERE customer = ?""", [order, customer]).rowcount:
            raise ValueError("the cart is empty")
        sql.execute("DELETE FROM carts WHERE customer = ?", [customer])


def placed_orders() -> list[tuple[int, int]]:
    """Returns the id and the customer of up to 1,000 orders whose workflow has not begun."""
    with transaction(writes=False) as sql:
        return sql.execute("SELECT id, customer FROM orders WHERE status = 'placed' LIMIT 1000").fetchall()


def accept_order(order: int) -> list[dict[str, int]]:
    """Notes that the order's workflow has begun, and returns its items."""
    with transaction() as sql:
        sql.execute("UPDATE orders SET status = 'accepted' WHERE id = ? AND status = 'placed'", [order])
        return [dict(row) for row in sql.execute("SELECT product, cents FROM items WHERE order_id = ?", [order])]


def reserve(order: int, product: int) -> bool:
    """Takes one item of the order out of stock. Returns False if too few are left."""
    with transaction() as sql:
        quantity, reserved = sql.execute("SELECT quantity, reserved FROM items WHERE order_id = ? AND product = ?",
                                         [order, product]).fetchone()
        if reserved:
            return True
        if not sql.execute("UPDATE products SET stock = stock - ? WHERE id = ? AND stock >= ?", [quantity, product, quantity]).rowcount:
            return False
        sql.execute("UPDATE items SET reserved = 1 WHERE order_id = ? AND product = ?", [order, product])
        return True


def mark_paid(order: int) -> None:
    with transaction() as sql:
        sql.execute("UPDATE orders SET status = 'paid' WHERE id = ? AND status = 'accepted'", [order])


def close_order(order: int, status: str) -> None:
    """Unless the order was shipped, its reserved items go back into stock."""
    with transaction() as sql:
        sql.execute("UPDATE orders SET status = ? WHERE id = ?", [status, order])
        if status != "shipped":
            sql.execute("""UPDATE products SET stock = stock + quantity FROM items
                           WHERE product = id AND order_id = ? AND reserved""", [order])
            sql.execute("UPDATE items SET reserved = 0 WHERE order_id = ?", [order])


def sales_of(day: str) -> str:
    """Returns a line `product,quantity,cents` for each product that was sold on this day."""
    with transaction(writes=False) as sql:
        rows = sql.execute("""SELECT product, sum(quantity), sum(cents) FROM items JOIN orders ON id = order_id
                              WHERE day = ? AND status IN ('paid', 'shipped') GROUP BY product""", [day])
        return "".join(f"{product},{quantity},{cents}\n" for product, quantity, cents in rows)
