// Builds dist/. Node loads dist/cjs for both `import` and `require`, and bundlers take dist/esm for both (by the
// condition "module"), so a program never holds two copies of a class. tsc adds the declarations afterwards.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { buildSync } from "esbuild";

rmSync("dist", { recursive: true, force: true });

const forNode = { platform: "node", target: "node18" };
const entryPoints = readdirSync("src", { recursive: true })
  .filter((name) => /(?<!\.d)\.ts$/.test(name))
  .map((name) => `src/${name}`);
for (const format of ["cjs", "esm"]) buildSync({ ...forNode, entryPoints, format, outdir: `dist/${format}` });
writeFileSync("dist/esm/package.json", '{ "type": "module" }\n');

const define = { PACKAGE_VERSION: JSON.stringify(JSON.parse(readFileSync("package.json", "utf8")).version) };
const keeper = buildSync({ ...forNode, define, entryPoints: ["src/running/keeper/thread.ts"], bundle: true, write: false });
const source = JSON.stringify(keeper.outputFiles[0].text);
writeFileSync("dist/cjs/running/keeper-source.js", `exports.keeperSource = ${source};\n`);
writeFileSync("dist/esm/running/keeper-source.js", `export const keeperSource = ${source};\n`);
