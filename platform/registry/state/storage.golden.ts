// Starts a registry on whole `_schemas` topics, which were written by Karapace or in the format of Confluent's registry, and compares its answers with the
// recorded ones.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { RegistryFixture } from "../test-support/registry-fixture.ts";
import { guidOf } from "./fingerprint.ts";
import { readRecord, writeRecord } from "./record-codec.ts";
import type { Metadata, RuleSet } from "./schema-record.ts";

interface Line {
  readonly written_by: string;
  readonly key?: string;
  readonly value?: string | null;
  readonly get?: string;
  readonly status?: number;
  readonly answer?: unknown;
}

const recording = "services/storage.jsonl";
const lines = goldenObjects<Line>(recording);
const topics = [...new Set(lines.map((line) => line.written_by))];
const bytesOf = (text: string | null | undefined): Buffer | null =>
  typeof text === "string" ? Buffer.from(text) : null;

/** Karapace remembers that a permanently deleted subject existed, and answers accordingly. Other registries cannot, because the topic does not show it. */
const onlyKarapace = (line: Line): boolean =>
  line.written_by.startsWith("Karapace") && line.get === "/config/gone-for-good";

/** Compares a response with the recorded one. Lists may be in another order, and objects may have more fields. */
function expectAnswer(found: unknown, wanted: unknown): void {
  if (Array.isArray(wanted)) expect([...(found as unknown[])].sort()).toEqual([...wanted].sort());
  else expect(found).toMatchObject(wanted as object);
}

describe.skipIf(missingGolden(recording)).each(topics)("a topic written by %s", (topic) => {
  const ofTopic = lines.filter((line) => line.written_by === topic);
  const fixture = new RegistryFixture();
  for (const { key, value } of ofTopic) {
    if (key !== undefined) fixture.replay({ key: Buffer.from(key), value: bytesOf(value) });
  }

  test.each(ofTopic.filter((line) => line.get !== undefined && !onlyKarapace(line)))("$get", (line) => {
    const { body, status } = fixture.ask("GET", line.get!);
    expect(status).toBe(line.status);
    expectAnswer(body, line.answer);
  });

  test("each record is understood, and written again with the same key", () => {
    for (const { key, value } of ofTopic) {
      if (key === undefined) continue;
      const record = readRecord(Buffer.from(key), bytesOf(value), 0)!;
      const again = writeRecord(record);
      // If a record has no subject, older registries and Karapace write `"subject":null`. This registry leaves out the field.
      expect(again.key.toString()).toBe(key.replace('"subject":null,', ""));
      if (value !== null && value !== undefined && !topic.startsWith("Karapace")) {
        expect(JSON.parse(again.value!.toString())).toEqual(JSON.parse(value));
      }
    }
  });
});

interface Shown {
  readonly guid: string;
  readonly schema: string;
  readonly references?: { name: string; subject: string; version: number }[];
  readonly metadata?: Metadata;
  readonly ruleSet?: RuleSet;
}

const conversations = "services/serdes.jsonl";

test.skipIf(missingGolden(conversations))("schemas have the GUIDs that clients were told", () => {
  const answers = goldenObjects<{ calls?: { answer?: Partial<Shown> }[] }>(conversations)
    .flatMap(({ calls }) => calls ?? [])
    .flatMap(({ answer }) => (answer?.guid === undefined ? [] : [answer as Shown]));
  for (const { guid, metadata = null, references = [], ruleSet = null, schema: text } of answers) {
    expect(guidOf({ type: "AVRO", text, references, metadata, ruleSet })).toBe(guid);
  }
});
