// Tests the guarantee that a sink shows.
import { expect, test } from "vitest";
import type { SinkConnector } from "../api/connector.ts";
import { connectorGuarantee } from "./connector-guarantee.ts";

const asked = { "blumfeld.exactly.once": "true" };

test.each([
  [true, asked, { level: "exactly-once" }],
  [false, {}, { level: "at-least-once" }],
  [false, asked, { level: "at-least-once", reason: expect.stringContaining("only to a source") }],
  [true, { "consumer.override.isolation.level": "read_uncommitted" }, { level: "at-least-once" }],
])("a sink with upserts=%s and %j", (upserts, config, wanted) => {
  const sink = { kind: "sink", ignoresRepeats: () => upserts } as unknown as SinkConnector;
  expect(connectorGuarantee(sink, { config }, {})).toEqual(wanted);
});
