// Tests which tables tell their job that a restart may write rows twice.
import { expect, test, vi } from "vitest";
import { rowKinds } from "../../operators/index.ts";
import type { ConnectedTable, SinkHost } from "../connector.ts";
import { ConnectSink, type ConnectSinkOptions } from "./connect-sink.ts";

test.each([
  [[], false, 1],
  [[0], false, 0],
  [[], true, 0],
])("a table with the key %j, whose connector has ignoresRepeats=%s", (primaryKey, ignoresRepeats, callCount) => {
  const columns = [{ name: "id", type: { kind: "INT", nullable: false }, metadata: null }];
  const options = { connector: { ignoresRepeats: () => ignoresRepeats }, config: {}, topic: "t", batchRows: 10 };
  const onRepeatable = vi.fn();
  const sink = new ConnectSink(
    { columns, primaryKey } as unknown as ConnectedTable,
    options as unknown as ConnectSinkOptions,
    { onRepeatable, now: () => 0 } as unknown as SinkHost,
  );
  sink.onRow(rowKinds.insert, [1]);
  expect(onRepeatable).toHaveBeenCalledTimes(callCount);
});
