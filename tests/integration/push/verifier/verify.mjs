// Reads a JSON list of [key, body, headers], and prints what npm's standardwebhooks says about each.
import { json } from "node:stream/consumers";
import { Webhook } from "standardwebhooks";

for (const [key, body, headers] of await json(process.stdin)) {
  try {
    new Webhook(key).verify(body, headers);
    console.log("valid");
  } catch (error) {
    console.log(error.message);
  }
}
