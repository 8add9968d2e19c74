// An application's tests with the testing module of NestJS. Each builds the providers anew.
import { expect, jest, test } from "@jest/globals";
import { Test } from "@nestjs/testing";
import { Pool } from "pg";
import { AppModule } from "./app.module.js";
import { Baton } from "./baton.js";
import { MailController } from "./mail.controller.js";

async function compile() {
  const pool = { query: jest.fn(), end: jest.fn() };
  const module = await Test.createTestingModule({ imports: [AppModule] }).overrideProvider(Pool).useValue(pool).compile();
  return { pool, module, baton: module.get(Baton), controller: module.get(MailController) };
}

test.each(["Ada", "Grace"])("a drain welcomes %s with the overridden provider", async (name) => {
  const { pool, module, baton, controller } = await compile();
  const testing = baton.testing();
  const { task } = await controller.welcome(name);
  await testing.drain();
  expect(await baton.run(String(task)).status()).toBe("SUCCESS");
  expect(pool.query).toHaveBeenCalledWith(expect.any(String), [name]);
  await module.close();
});

test("a real worker runs inside of Jest", async () => {
  const { pool, module, baton, controller } = await compile();
  baton.work();
  const { task } = await controller.welcome("Linus");
  await baton.run(String(task)).result();
  expect(pool.query).toHaveBeenCalledWith(expect.any(String), ["Linus"]);
  await baton.close();
  await module.close();
}, 60_000);
