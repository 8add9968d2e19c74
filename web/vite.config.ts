// How the page is bundled, and where `npm run dev` finds a cluster.
import { defineConfig } from "vite";

export default defineConfig({
  // Relative addresses, so that a proxy may serve the page below any path.
  base: "./",
  build: { target: "es2022", modulePreload: false, reportCompressedSize: false },
  // A manager refuses a write whose Origin is not its Host, so the Host is passed on as it is.
  server: { proxy: { "/api/": { target: process.env.BATON_HTTP ?? "http://127.0.0.1:8080", changeOrigin: false } } },
});
