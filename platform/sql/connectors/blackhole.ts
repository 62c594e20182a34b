// The connector `blackhole`: a sink that throws all rows away, to measure how fast a query is without any other system.
import { rowKinds } from "../operators/index.ts";
import { type Connector, sinkOnly } from "./connector.ts";
import { TableOptions } from "./table-options.ts";

export const blackhole: Connector = {
  name: "blackhole",
  abilities({ table }) {
    new TableOptions("blackhole", table.options).finish();
    return sinkOnly(Object.values(rowKinds));
  },
  sink: () => ({
    transaction: null,
    async open() {},
    onRow() {},
    onWatermark() {},
    onIdle() {},
    room: () => null,
    prepare: async () => null,
    async commit() {},
    async close() {},
  }),
};
