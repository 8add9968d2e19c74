// Stand-ins for a file store and a push service. They write files, and fail as real services do.
import { randomUUID } from "node:crypto";
import { mkdir, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

const DATA = process.env.SHOP_DATA ?? "data";
const FAILURE_RATE = Number(process.env.SHOP_FAILURE_RATE ?? 0.05);

export class HttpError extends Error {
  name = "HttpError";

  constructor(status, path) {
    super(`POST ${path} returned ${status}`);
    this.status = status;
  }
}

export const files = {
  // A reader sees the old file or the new one, and never a part.
  async save(name, text) {
    const path = join(DATA, name);
    const draft = `${path}.${randomUUID()}`;
    await mkdir(dirname(path), { recursive: true });
    await writeFile(draft, text);
    await rename(draft, path);
  },
};

// Delivers one message for each key. One customer in a hundred has no device.
export async function sendPush(key, customer, text) {
  if (Math.random() < FAILURE_RATE) throw new HttpError(503, `/devices/${customer}`);
  if (customer % 100 === 99) throw new HttpError(404, `/devices/${customer}`);
  await files.save(`push/${customer}/${key}.txt`, `${text}\n`);
}
