// Compares the transforms and predicates with Java's: the same record must come out.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import type { SinkRecord } from "../api/record.ts";
import { builtInPlugins } from "../plugins/built-in.ts";
import { readPluginSettings } from "../plugins/plugin-settings.ts";
import { PluginTable } from "../plugins/plugin-table.ts";
import { fromGolden, type GoldenData, toGolden } from "../test-support/golden-data.ts";

interface GoldenRecord {
  readonly topic?: string;
  readonly partition?: number;
  readonly timestamp?: number | null;
  readonly key?: GoldenData;
  readonly value?: GoldenData;
  readonly headers?: readonly (readonly [string, GoldenData])[];
}
interface Line {
  readonly class: string;
  readonly config: Readonly<Record<string, string>>;
  readonly input: GoldenRecord;
  readonly output?: GoldenRecord | boolean | null;
  readonly error?: object;
}

const recordings = ["connect/transforms.jsonl", "connect/transforms-more.jsonl", "connect/transforms-random.jsonl"];
const plugins = new PluginTable(builtInPlugins);

function recordOf(golden: GoldenRecord): SinkRecord {
  const { headers = [], partition = 3, timestamp = 1_700_000_000_123, topic = "orders" } = golden;
  const key = fromGolden(golden.key);
  const value = fromGolden(golden.value);
  return {
    topic,
    partition,
    timestamp,
    offset: 42,
    timestampType: "create",
    keySchema: key.schema,
    key: key.value,
    valueSchema: value.schema,
    value: value.value,
    headers: headers.map(([name, data]) => ({ name, ...fromGolden(data) })),
    original: { topic, partition, offset: 42 },
  };
}

function shown(record: SinkRecord, expected: GoldenRecord): object {
  const { headers, key, keySchema, partition, timestamp, topic, value, valueSchema } = record;
  const shownHeaders = headers.map((header, index) => [
    header.name,
    toGolden(header, expected.headers?.[index]?.[1] ?? null),
  ]);
  return {
    topic,
    partition,
    timestamp,
    key: toGolden({ schema: keySchema, value: key }, expected.key ?? null),
    value: toGolden({ schema: valueSchema, value }, expected.value ?? null),
    ...(headers.length === 0 ? {} : { headers: shownHeaders }),
  };
}

function run({ class: name, config, input }: Line): SinkRecord | boolean | null {
  const predicate = plugins.find("predicate", name);
  if (predicate !== null) return predicate.create(readPluginSettings(predicate.settings, config))(recordOf(input));
  const transform = plugins.get("transformation", name);
  return transform.create(readPluginSettings(transform.settings, config))(recordOf(input));
}

describe.each(recordings)("Java's transforms: %s", (recording) => {
  test.skipIf(missingGolden(recording))("the recording has lines", () => {
    expect(goldenObjects<Line>(recording)).not.toHaveLength(0);
  });
  test.each(goldenObjects<Line>(recording).map((line, index) => [index + 1, line.class, line] as const))(
    "line %i: %s",
    (_, __, line) => {
      if (line.error !== undefined) {
        expect(() => run(line)).toThrow();
        return;
      }
      const output = run(line);
      const expected = line.output;
      if (typeof expected !== "object" || expected === null) expect(output).toBe(expected);
      else expect(shown(output as SinkRecord, expected)).toEqual(expected);
    },
  );
});
