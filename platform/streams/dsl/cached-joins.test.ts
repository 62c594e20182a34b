// Joins that read a row while it waits in a cache, and must take their result back when the row is deleted before the commit.
import { nullable, string } from "@blumfeld/client";
import { describe, expect, test } from "vitest";
import { type KTable, StreamsBuilder } from "../index.ts";
import { TopologyTestDriver } from "../test-driver/index.ts";

type Table = KTable<string, string>;
type Program = (tables: { a: Table; b: Table; uncached: Table }) => Table;

const text = { key: string(), value: string() };
const joined = (left: string | null, right: string | null) => `(${left} ${right})`;

/** The values that the program sends for one key. All changes, written as topic=value, come before one commit. */
function resultsOf(program: Program, changes: string): (string | null)[] {
  const builder = new StreamsBuilder();
  const table = (topic: string, caching: boolean) => builder.table(topic, { ...text, store: topic, caching });
  program({ a: table("a", true), b: table("b", true), uncached: table("uncached", false) })
    .toStream()
    .to("out", text as never);
  const driver = new TopologyTestDriver(builder.build(), { defaultKeySerde: text.key, defaultValueSerde: text.value });
  driver.batch(() => {
    for (const change of changes.split(" ")) {
      const [topic, value] = change.split("=");
      driver.createInputTopic(topic!, text).pipeInput("key", value || null);
    }
  });
  return driver.createOutputTopic("out", { ...text, value: nullable(text.value) }).readValuesToList();
}

const programs: Record<string, Program> = {
  "a left join of a self-join": ({ a, uncached }) => a.join(a, joined).leftJoin(uncached, joined),
  "a left join of a join": ({ a, b, uncached }) => a.join(b, joined).leftJoin(uncached, joined),
  "a join of a self-join": ({ a, uncached }) => a.join(a, joined).join(uncached, joined),
  "a join of a join": ({ a, b, uncached }) => a.join(b, joined).join(uncached, joined),
  "a join of a mapped join": ({ a, b, uncached }) => b.join(a, joined).mapValues(String).join(uncached, joined),
  "a join of a transformed join": ({ a, b, uncached }) =>
    a
      .join(b, joined)
      .transformValues(() => ({ transform: (value) => value }))
      .join(uncached, joined) as Table,
  "a foreign-key join with a join": ({ a, b, uncached }) => uncached.join(a.join(b, joined), () => "key", joined),
};

describe.each(Object.entries(programs))("%s", (_name, program) => {
  test.each(["a=", "a= b=", "b= a=", "a=2 a=", "a= uncached="])("has no row after %s", (changes) => {
    expect(resultsOf(program, `a=1 b=1 uncached=1 ${changes}`).at(-1) ?? null).toBeNull();
  });

  test("has the latest values of a row that comes again", () => {
    expect(resultsOf(program, "a=1 b=2 uncached=2 a= a=2").at(-1)?.replace(/[()]/g, "")).toBe("2 2 2");
  });
});

test("a row that never had a match is deleted without a result", () => {
  for (const program of Object.values(programs).slice(0, -1))
    expect(resultsOf(program, "uncached=1 uncached=")).toEqual([]);
});
