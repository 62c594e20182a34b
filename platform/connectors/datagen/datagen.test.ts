import { type Config, runSource } from "@blumfeld/connect";
import { avroTextOf } from "@blumfeld/connect/avro";
import { parseAvro } from "@blumfeld/schemas";
import { expect, test } from "vitest";
import { datagenSource } from "./index.ts";
import { quickstarts } from "./quickstarts.ts";

const run = (config: Config, options = {}) =>
  runSource(
    datagenSource,
    { "kafka.topic": "t", "max.interval": "0", iterations: "4", "random.seed": "1", ...config },
    { recordsMax: 1, ...options },
  );

test.each([...quickstarts.keys()])(
  "%s has a valid Avro schema, and a restart changes no record",
  async (quickstart) => {
    const { records } = await run({ quickstart });
    expect(() =>
      parseAvro(avroTextOf(records[0]!.valueSchema!, { hasMetaData: true, isEnhanced: false })),
    ).not.toThrow();
    const first = await run({ quickstart, iterations: "1" });
    expect([...first.records, ...(await run({ quickstart }, { offsets: first.offsets })).records]).toEqual(records);
  },
);

test.each([
  ["int", { iteration: { start: 1, step: 2, restart: 7 } }, [1, 3, 5, 1]],
  ["long", { options: [7] }, [7n, 7n, 7n, 7n]],
  ["string", { regex: "a{2}", prefix: "x" }, ["xaa", "xaa", "xaa", "xaa"]],
])("%s with %j", async (type, hints, values) => {
  const { records } = await run({ "schema.string": JSON.stringify({ type, "arg.properties": hints }) });
  expect(records.map(({ value }) => value)).toEqual(values);
});

test("an unknown quickstart is refused with the known ones", () =>
  expect(run({ quickstart: "x" })).rejects.toThrow("there are users"));

test("a poll makes only a few large records", async () => {
  const schema = { type: "string", "arg.properties": { options: ["a".repeat(150_000)] } };
  expect((await run({ "schema.string": JSON.stringify(schema) })).records).toHaveLength(2);
});
