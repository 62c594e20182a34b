// Compares our records of the config and the status topic with those that Java Connect wrote (testing/golden/connect/rest.topics.jsonl).

import { goldenLines, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import { decodeConfigRecord, encodeConfigRecord } from "./config-records.ts";
import type { TopicRecord } from "./json-records.ts";
import { decodeStatusRecord, encodeStatusRecord } from "./status-records.ts";

interface Line {
  readonly topic: string;
  readonly key: string;
  readonly value: Readonly<Record<string, unknown>> | null;
}

const files = ["connect/rest.topics.jsonl", "connect/rest-eos.topics.jsonl"];
const isMissing = missingGolden(...files);
const golden = isMissing
  ? []
  : files.flatMap((file) => goldenLines(file).map((line) => withClocks(JSON.parse(line) as Line)));

/** Replaces the placeholders in the golden data by fixed values. For example, `"*"` stands for a time from a clock. */
function withClocks(line: Line): Line {
  return JSON.parse(
    JSON.stringify(line).replaceAll('"*"', "1700000000123").replace("<32 bytes in base64>", "AAAA"),
  ) as Line;
}

function compare(topic: string, recode: (key: string, value: string | null) => TopicRecord | null): number {
  const lines = golden.filter((line) => line.topic === topic);
  for (const { key, value } of lines) {
    const made = recode(key, value === null ? null : JSON.stringify(value));
    expect({ key: made?.key, value: made?.value && JSON.parse(made.value) }).toEqual({ key, value });
    // The fields must also have the same order as in the records of Java's workers, although these read the fields by name.
    if (value !== null) expect(Object.keys(JSON.parse(made!.value!))).toEqual(Object.keys(value));
  }
  return lines.length;
}

test.skipIf(isMissing)("each record of Java's config topic is read, and written the same", () => {
  const count = compare("connect-configs", (key, value) => {
    const record = decodeConfigRecord(key, value);
    return record && encodeConfigRecord(record);
  });
  expect(count).toBeGreaterThan(50);
});

test.skipIf(isMissing)("each record of Java's status topic is read, and written the same", () => {
  const count = compare("connect-status", (key, value) => {
    const record = decodeStatusRecord(key, value);
    return record && encodeStatusRecord(record);
  });
  expect(count).toBeGreaterThan(100);
});
