import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import { ChangelogSegments } from "./changelog-segments.ts";
import type { ServerParts } from "./parts.ts";

test.each([
  ["", ["q1-sum-changelog"], 1],
  ["state", [], 0],
])("with the folder %j, %j gets small segments once", async (folder, expected, lineCount) => {
  const altered: string[] = [];
  const entries = [
    { name: "segment.bytes", value: "1073741824", source: "default" },
    { name: "max.message.bytes", value: "1000" },
  ];
  const admin = {
    describeConfigs: async ([{ name }]: [{ name: string }]) => [
      { entries, error: name.includes("hidden") ? new Error("refused") : null },
    ],
    async alterConfigs([{ name }]: [{ name: string }]) {
      altered.push(name);
      return [{ error: null }];
    },
  };
  const logger = lineLogger();
  const settings = new Map([["ksql.streams.state.dir", folder]]);
  const segments = new ChangelogSegments({ admin, logger, settings } as unknown as ServerParts["context"]);
  const topics = ["q1-sum-changelog", "q1-hidden-changelog", "q1-sum-repartition", "q10-sum-changelog"].map((name) => ({
    name,
  }));
  await segments.follow(topics, ["q1", "q2"]);
  await segments.follow(topics, ["q1", "q2"]);
  expect([altered, logger.lines.length]).toEqual([expected, lineCount]);
});
