// SPOOL: copies statements and their results into a file.
import { appendFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { writePrivateFile } from "@blumfeld/host/disk";
import type { CliIo } from "@blumfeld/terminal/io";

export class Spool {
  /** Writes to the terminal and to the file. It counts as no terminal, because a live table does not suit a file. */
  readonly io: CliIo;
  readonly path: string;

  /** Empties the file. Only the user may read a new one, because statements may have passwords. */
  constructor(io: CliIo, path: string) {
    writePrivateFile(path, "");
    this.path = path;
    const copying = (print: (text: string) => void) => (text: string) => {
      print(text);
      this.write(text);
    };
    this.io = {
      ...io,
      isTerminal: false,
      out: copying((text) => io.out(text)),
      error: copying((text) => io.error(text)),
    };
  }

  write(text: string): void {
    appendFileSync(this.path, stripVTControlCharacters(text));
  }
}
