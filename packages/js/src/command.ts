#!/usr/bin/env node
// The command line: `baton-client sync FILE[:APP] [--prune]`.
import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import type { App } from "./app.js";
import { BatonError, invalid } from "./values/errors.js";

const USAGE = `usage: baton-client sync FILE[:APP] [--prune]

Creates and changes the schedules of an app.

  FILE[:APP]  a module, and the name under which it exports its App (default: app)
  --prune     also remove the app's schedules that it no longer defines`;

async function importApp(target: string): Promise<App> {
  const [file = "", name = "app"] = target.split(/:(?=[\w$]+$)/);
  if (!existsSync(file)) throw invalid(`there is no file ${JSON.stringify(file)} in ${process.cwd()}`);
  const exported = await import(pathToFileURL(file).href);
  // Node does not find all names that a CommonJS module exports. A bundle has a class App of its own.
  const app = exported[name] ?? exported.default?.[name];
  if (!app?.syncEachSchedule) throw invalid(`${JSON.stringify(file)} exports no App named ${name}`);
  return app;
}

async function main(words: string[]): Promise<number> {
  if (words.includes("--help") || words.includes("-h")) {
    console.log(USAGE);
    return 0;
  }
  const [verb, target, ...rest] = words.filter((word) => word !== "--prune");
  if (verb !== "sync" || !target || target.startsWith("-") || rest.length > 0) {
    console.error(USAGE);
    return 2;
  }
  try {
    const app = await importApp(target);
    for await (const [name, change] of app.syncEachSchedule(words.includes("--prune"))) console.log(change, name);
    await app.close();
    return 0;
  } catch (error) {
    console.error(error instanceof BatonError ? `error: ${error.code}: ${error.message}` : error);
    return 1;
  }
}

// The module may have opened something that keeps the process alive, such as a pool of database connections.
void main(process.argv.slice(2)).then((status) => process.stdout.write("", () => process.exit(status)));
