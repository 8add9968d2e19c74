// A manager whose answers a test writes.
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { App } from "baton-client";

/** `answer(route, fields)` returns a JSON object, or nothing for the status 204. `asked` lists the routes with their fields. */
export async function appWithMock(t, answer, options) {
  const asked = [];
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://mock");
    const [route, fields] = [pathname.replace("/api/v1", ""), await json(request).catch(() => Object.fromEntries(searchParams))];
    asked.push({ route, fields });
    const value = await answer(route, fields);
    response.writeHead(!value ? 204 : value.code ? 404 : 200).end(JSON.stringify(value));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const app = new App({ url: `127.0.0.1:${server.address().port}`, ...options });
  t.after(async () => {
    await app.close();
    server.close();
    server.closeAllConnections();
  });
  return { app, asked };
}
