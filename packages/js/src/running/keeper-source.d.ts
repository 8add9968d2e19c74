// The program of keeper/thread.ts as a string, which build.mjs writes. A bundler neither loses nor rewrites a string.
export declare const keeperSource: string;
