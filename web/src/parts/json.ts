// Checks, parses and indents JSON without losing digits to JavaScript's numbers.

const TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
const INDENTS_MAX = 16;

/** Undefined for valid JSON. Otherwise the line and the column of the fault, if the browser tells them. */
export function jsonFault(text: string): { line?: string; column?: string } | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    const [, line, column] = /line (\d+) column (\d+)/.exec(String(error)) ?? [];
    return { line, column };
  }
}

/** A very large number becomes an object that JSON.stringify writes as it came. Browsers before 2025 may round it. */
export function parseExactly(text: string): unknown {
  const { rawJSON } = JSON as { rawJSON?: (source: string) => unknown };
  return JSON.parse(text, (_key, value, context?: { source: string }) => {
    const isRounded = typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER;
    return isRounded && rawJSON && context ? rawJSON(context.source) : value;
  });
}

/** Changes only white space. What is not JSON stays as it is. */
export function indented(text: string): string {
  if (jsonFault(text)) return text;
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(depth, INDENTS_MAX))}`;
  return text.replace(TOKEN, (token) => {
    if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") {
      depth--;
      return newLine() + token;
    } else if (token !== ",") return token === ":" ? ": " : token.trim();
    return token + newLine();
  });
}
