// The end of a task's log, within a fixed size.
import type { LogPiece } from "../api/types.ts";

export const CHARACTERS_MAX = 100_000;
export const PIECES_MAX = 1000;

export interface Log {
  /** Neighbours of one attempt and stream are joined, since a chunk may end inside a colour sequence. */
  pieces: LogPiece[];
  /** Whether the beginning was dropped here. */
  cut: boolean;
}

export const EMPTY_LOG: Log = { pieces: [], cut: false };

function joined(pieces: LogPiece[]): LogPiece[] {
  const result: LogPiece[] = [];
  for (const piece of pieces) {
    const last = result.at(-1);
    if (last?.text && piece.text && last.attempt === piece.attempt && last.stream === piece.stream)
      result[result.length - 1] = { ...last, text: last.text + piece.text };
    else result.push(piece);
  }
  return result;
}

/** At most `room` characters, beginning with a whole line if there is one. */
function endOf(text: string, room: number): string {
  const end = text.slice(-room);
  return end.slice(end.indexOf("\n") + 1) || end;
}

export function appended(log: Log, added: LogPiece[]): Log {
  if (added.length === 0) return log;
  const all = joined([...log.pieces, ...added]);
  const pieces: LogPiece[] = [];
  let room = CHARACTERS_MAX;
  for (const piece of all.slice(-PIECES_MAX).reverse()) {
    const { text = "" } = piece;
    pieces.unshift(text.length > room ? { ...piece, text: endOf(text, room) } : piece);
    room -= text.length;
    if (room <= 0) break;
  }
  return { pieces, cut: log.cut || pieces[0] !== all[0] };
}
