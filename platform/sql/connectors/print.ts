// The connector `print`: a sink that outputs each row as a line, such as `+I[1, x]`.

import { timeZone, utc } from "@blumfeld/core/java";
import { type RowKind, rowKindNames, rowKinds } from "../operators/index.ts";
import { printedNull, printerOf } from "../values/print.ts";
import type { Row } from "../values/value.ts";
import { type Connector, sinkOnly } from "./connector.ts";
import { TableOptions } from "./table-options.ts";

export const print: Connector = {
  name: "print",
  abilities({ table }) {
    const options = new TableOptions("print", table.options);
    options.text("print-identifier");
    options.boolean("standard-error", false);
    options.withoutEffect({ "sink.parallelism": "one task prints all rows" });
    options.finish();
    return sinkOnly(Object.values(rowKinds));
  },
  sink({ columns, table }, host) {
    const identifier = table.options.get("print-identifier");
    const prefix = identifier === undefined ? "" : `${identifier}> `;
    const zone = timeZone(host.timeZone) ?? utc;
    const printers = columns.map(({ type }) => printerOf(type, { zone, isResult: true }));
    const formatRow = (row: Row): string =>
      printers.map((printer, at) => (row[at] === null ? printedNull : printer(row[at]!))).join(", ");
    return {
      transaction: null,
      async open() {},
      onRow: (kind: RowKind, row: Row) => host.print(`${prefix}${rowKindNames[kind]}[${formatRow(row)}]`),
      onWatermark() {},
      onIdle() {},
      room: () => null,
      prepare: async () => null,
      async commit() {},
      async close() {},
    };
  },
};
