// The JavaScript worker. Start as many as you like.
import { app } from "./tasks.mjs";

app.work({ concurrency: 16 });
