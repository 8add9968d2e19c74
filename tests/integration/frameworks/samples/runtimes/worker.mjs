import { app } from "./shop.mjs";

app.work();
