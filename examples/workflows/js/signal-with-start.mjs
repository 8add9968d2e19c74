// Signal-with-start: one call adds an item to the customer's cart, and opens a cart if none is open.
import { App } from "baton-client";
import { warehouse } from "./services.mjs";

export const app = new App();

const cart = app.workflow("cart", async ({ customer }, job) => {
  const items = [];
  for (;;) {
    const { name, value } = await job.waitAny("next", { messages: ["add", "check out"], timeout: "1h" });
    if (name !== "add") break;
    items.push(value);
  }
  await job.step("ship", ({ key }) => warehouse.ship({ customer, items }, key));
  return items;
});

// An item that comes while the cart is being shipped is not lost: it begins the next cart.
export const add = (customer, item) => cart.message(`cart-${customer}`, "add", item, { start: { customer } });
export const checkOut = (customer) => cart.message(`cart-${customer}`, "check out");
