// Reads a log page by page. A stream would use up another of the browser's six connections.
import type { LogPage } from "../api/types.ts";
import { appended, EMPTY_LOG, type Log } from "./buffer.ts";

const REQUESTS_MAX = 16;

type Load = (cursor?: string) => Promise<LogPage>;

interface Position {
  log: Log;
  cursor?: string;
}

const hasHole = ({ pieces }: Log | LogPage) => pieces.some((piece) => piece.unavailableBytes);

export class LogReader {
  /** Whether the last read stopped before the end. */
  more = false;
  private at: Position = { log: EMPTY_LOG };
  private beforeHole: Position | undefined;
  private readonly load: Load;

  constructor(load: Load) {
    this.load = load;
  }

  /** A part whose manager was away is asked for again for as long as its place is on screen. */
  async read(): Promise<Log> {
    if (this.beforeHole && !this.more) {
      if (hasHole(this.at.log)) this.at = this.beforeHole;
      this.beforeHole = undefined;
    }
    for (let left = REQUESTS_MAX; left > 0; left--) {
      const page = await this.load(this.at.cursor);
      if (hasHole(page)) this.beforeHole ??= this.at;
      this.at = { log: appended(this.at.log, page.pieces), cursor: page.cursor };
      this.more = page.more;
      if (!page.more) break;
    }
    return this.at.log;
  }
}
