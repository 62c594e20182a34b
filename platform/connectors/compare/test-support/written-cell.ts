// Finds the cell that a reader hands to a CellWriter, in whatever form.
import type { Cell, CellWriter } from "@blumfeld/connect";
import { numberCell } from "../cells.ts";

/** `form` is null if nothing was written. */
export function writtenCell(write: (writer: CellWriter) => void): { cell: Cell; form: keyof CellWriter | null } {
  let written: ReturnType<typeof writtenCell> = { cell: null, form: null };
  write({
    cell(cell) {
      written = { cell, form: "cell" };
    },
    utf8({ buffer, byteOffset }, start, end) {
      written = { cell: Buffer.from(buffer, byteOffset + start, end - start).toString(), form: "utf8" };
    },
    number(unscaled, scale) {
      if (!Number.isSafeInteger(unscaled)) throw new RangeError(`${unscaled} is not a safe integer`);
      written = { cell: numberCell(`${unscaled}e-${scale}`), form: "number" };
    },
  });
  return written;
}
