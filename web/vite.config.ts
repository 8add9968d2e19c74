// How the page is bundled, and where `npm run dev` finds a cluster.
import { defineConfig, type Plugin } from "vite";
import { renderHelp } from "./help/render.ts";

const help: Plugin = {
  name: "help",
  generateBundle() {
    // The C++ build works on a copy of this directory, and says where the repository is.
    for (const [fileName, source] of renderHelp(process.env.BATON_SOURCE ?? ".."))
      this.emitFile({ type: "asset", fileName, source });
  },
};

export default defineConfig({
  // Relative addresses, so that a proxy may serve the page below any path.
  base: "./",
  plugins: [help],
  build: { target: "es2022", modulePreload: false, reportCompressedSize: false },
  // A manager refuses a write whose Origin is not its Host, so the Host is passed on as it is.
  server: {
    proxy: { "^/(api|docs)/": { target: process.env.BATON_HTTP ?? "http://127.0.0.1:8080", changeOrigin: false } },
  },
});
