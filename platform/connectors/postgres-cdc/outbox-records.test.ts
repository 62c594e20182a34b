// Tests what becomes of the changes of an outbox table.
import type { SourceRecord } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { outboxRewriter } from "./outbox-records.ts";

const row = { id: 7n, topic: "orders", key: null, value: Buffer.of(1), headers: '[["h","Ag=="]]', timestamp_ms: 5n };

function rewritten(format: string, after: object, op = "c", table = "out"): SourceRecord {
  const config = {
    "blumfeld.outbox.table": "s.out",
    "blumfeld.outbox.format": format,
    "blumfeld.outbox.skip.ids": "8, 9",
  };
  const record = { topic: "changes", value: { op, after, source: { schema: "s", table } } };
  return outboxRewriter(config)!(record as unknown as SourceRecord);
}

test("an encoded record is unpacked, and not sent again when its row is updated", () => {
  const headers = [{ name: "h", value: Buffer.of(2) }];
  expect(rewritten("records", row)).toMatchObject({
    topic: "orders",
    key: null,
    value: row.value,
    timestamp: 5,
    headers,
  });
  expect(rewritten("records", row, "u").isOffsetOnly).toBe(true);
  expect(rewritten("records", row, "c", "other").topic).toBe("changes");
  expect(() => rewritten("records", { ...row, headers: "{}" })).toThrow("row 7 of s.out has invalid headers");
});

test.each(["rows", "records"])("with the format %s, a row is named and can be set aside", (format) => {
  expect(rewritten(format, row).origin?.name).toBe("row 7 of s.out");
  expect(rewritten(format, { ...row, id: 9n }).isOffsetOnly).toBe(true);
});
