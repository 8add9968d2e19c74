// A worker whose handlers use a library that has its own copy of the package.
import { App } from "baton-client";
import library from "./library/index.cjs";

const app = new App();
if (library.App === App) throw new Error("there is only one copy");

app.task("giveUp", () => {
  throw new library.GiveUp("sold out");
});

let postponed = false;
app.task("postpone", () => {
  if (postponed) return library.currentJob().name;
  postponed = true;
  throw new library.Postpone("10ms");
});

const other = new library.App();
other.task("greet", { queue: "library" }, () => console.log("hello from the library"));

app.work();
other.work();
