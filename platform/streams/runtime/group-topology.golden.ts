import type { InternalTopic } from "@blumfeld/client";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { Language, type Operation } from "../test-support/language/operations.ts";
import { isBuilt } from "../test-support/unbuilt.ts";
import { groupTopology, taskParts } from "./group-topology.ts";

interface TopicsCase {
  readonly name: string;
  readonly topology: readonly Operation[];
  readonly config?: Readonly<Record<string, string>>;
  /**
   * The internal topics that Kafka Streams created on a broker for the application "app". `both`: the classic and the streams group protocol gave the same
   * topics.
   */
  readonly internal: { readonly both?: Readonly<Record<string, Readonly<Record<string, string | number>>>> };
}

const file = "streams/internal-topics.jsonl";
const cases = goldenObjects<TopicsCase>(file).filter(
  ({ internal, ...each }) => internal.both !== undefined && isBuilt({ ...each, steps: [], expect: {} }),
);

describe("Kafka Streams' internal topics", () => {
  test.skipIf(missingGolden(file)).each(cases)("$name", ({ config, internal, topology }) => {
    const { definition } = new Language(config).build(topology);
    const { subtopologies } = groupTopology(taskParts(definition, "app"));
    const topics = subtopologies.flatMap(({ changelogTopics = [], repartitionSources = [] }) => [
      ...changelogTopics,
      ...repartitionSources,
    ]);
    const settings = Object.fromEntries(topics.map(({ configs, name }: InternalTopic) => [name, configs]));
    const expected = Object.entries(internal.both!).map(([name, { partitions: _, ...rest }]) => [name, rest]);
    expect(settings).toEqual(Object.fromEntries(expected));
  });
});
