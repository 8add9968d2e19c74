// Finds the module of the application that calls the package, and tells whether that module was loaded again.
import Module from "node:module";
import { isAbsolute } from "node:path";

const FOREIGN_FILE = /^node:|node_modules/;
/** The frames of the loaders that hide which module is running. The last is Vite's. */
const BUNDLER = /webpack|turbopack|runInlinedModule/;

/** `load` differs for each load of a file: it is the object of a CommonJS module, or the URL of an ES module with its query. */
export type Origin = { file: string; load: unknown; isBundled: boolean };

export const isReload = (old: Origin, next: Origin) =>
  Boolean(old.load && next.load) && old.load !== next.load && old.file === next.file && !next.isBundled;

export function originOfCaller(): Origin {
  const frames = framesOfCaller();
  const files = frames.flatMap((frame) => frame.getFileName() || []);
  const own = files.slice(files.findIndex((file) => !FOREIGN_FILE.test(file)));
  // The outermost of the application's frames counts, since a module may define its tasks through a helper.
  const file = own.find((_, index) => FOREIGN_FILE.test(own[index + 1] ?? "node:")) ?? "";
  const { createRequire } = Module; // A bundler would try to resolve the argument of a direct call.
  const load = isAbsolute(file) ? createRequire(file).cache?.[file] : file;
  const inLoader = frames.some((frame) => BUNDLER.test(`${frame.getFunctionName()} ${frame.getFileName()}`));
  const isBundled = inLoader || Boolean(process.env.NEXT_RUNTIME); // An asynchronous module of Next.js has no loader on its stack.
  return { file: file.replace(/\?.*/, ""), load, isBundled };
}

/** Unlike the text of a stack, these frames are not changed by source maps. */
function framesOfCaller(): NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  // Where Error is frozen, this changes nothing and no frame is found.
  const set = (settings: object) => Object.entries(settings).map(([name, value]) => Reflect.set(Error, name, value));
  set({ prepareStackTrace: (_: Error, frames: unknown) => frames, stackTraceLimit: 30 });
  const frames: unknown = new Error().stack;
  set({ prepareStackTrace, stackTraceLimit });
  return Array.isArray(frames) ? frames : [];
}
