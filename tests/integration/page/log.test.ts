// How the page keeps and colours a log.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogPiece } from "../../../web/src/api/types.ts";
import { appended, CHARACTERS_MAX, EMPTY_LOG, PIECES_MAX } from "../../../web/src/logs/buffer.ts";
import { LogReader } from "../../../web/src/logs/reader.ts";
import { spansOf } from "../../../web/src/logs/terminal.ts";

const out = (text: string, attempt = 1): LogPiece => ({ attempt, stream: "stdout", text });
const shown = (written: string) =>
  spansOf(written)
    .map(({ text }) => text)
    .join("");

test("colours last until they are reset", () => {
  const spans = spansOf("a\x1b[1;38;2;1;2;3mb\nc\x1b[0md\x1b[8;5me");
  assert.deepEqual(
    spans.map(({ text, colour, decorations }) => [text, colour, decorations]),
    [
      ["a", undefined, []],
      ["b\nc", "1, 2, 3", ["bold"]],
      ["d", undefined, []],
      ["e", undefined, []],
    ],
  );
});

test("no control hides or reorders text", () => {
  assert.equal(shown("a\x1b[2J\x1b[?25lb\x1b]0;title\x07c\x1b(B\td"), "abc\td");
  assert.equal(shown("a\b\0\x1bc\x9b\u202e"), "a^H^@^[c\ufffd\ufffd");
  assert.equal(shown("10%\r20%\r\ndone"), "10%\n20%\ndone");
  assert.match(shown("\x1b[äb\nnext"), /äb\nnext$/);
});

test("a colour sequence may be split between chunks", () => {
  assert.equal(shown("a\x1b[3"), "a");
  const log = appended(appended(EMPTY_LOG, [out("a\x1b[3")]), [out("1mb")]);
  assert.deepEqual(log, { pieces: [out("a\x1b[31mb")], cut: false });
});

test("streams, attempts and omissions stay apart", () => {
  const pieces: LogPiece[] = [
    out("a"),
    { attempt: 1, omittedBytes: 9 },
    out("b"),
    out("c", 2),
    { ...out("d", 2), stream: "stderr" },
  ];
  assert.deepEqual(appended(EMPTY_LOG, pieces).pieces, pieces);
});

test("only the end of a long log is kept", () => {
  const lines = appended(EMPTY_LOG, [out("a line\n".repeat(CHARACTERS_MAX))]);
  assert.deepEqual(lines, { pieces: [out("a line\n".repeat(Math.floor(CHARACTERS_MAX / 7)))], cut: true });
  const line = appended(EMPTY_LOG, [out(`${"x".repeat(2 * CHARACTERS_MAX)}\n`)]);
  assert.equal(line.pieces[0]?.text?.length, CHARACTERS_MAX);
  const many = Array.from({ length: PIECES_MAX + 1 }, (_, attempt) => out("x", attempt));
  assert.deepEqual(appended(EMPTY_LOG, many), { pieces: many.slice(1), cut: true });
});

test("a part that was unavailable is filled in later", async () => {
  const kept = [out("a"), { attempt: 1, unavailableBytes: 1 }, out("c")];
  const reader = new LogReader(async (cursor = "0") => {
    const next = Math.min(Number(cursor) + 1, kept.length);
    return { pieces: kept.slice(Number(cursor), next), cursor: String(next), more: next < kept.length };
  });
  assert.deepEqual((await reader.read()).pieces, kept);
  kept[1] = out("b");
  assert.deepEqual((await reader.read()).pieces, [out("abc")]);
  kept.push(out("d"));
  assert.deepEqual((await reader.read()).pieces, [out("abcd")]);
});
