// Checks and indents JSON as text, since JavaScript's numbers would lose digits.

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
