import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { startBroker } from "./start-broker.ts";

test.each([
  ["backup:id:1:2:3", [expect.stringMatching(/^the restore of orders has not finished.*--restore PLACE/)]],
  ["cluster:east:id", []],
])("a start with a topic that follows %s says whether it is half restored", async (follows, expected) => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  const topics = [{ name: "plain" }, { name: "orders", configs: { "blumfeld.follows": follows } }];
  await (await startBroker({ storage: "memory", port: 0, logger, topics })).close();
  expect(warnings.filter((text) => text.includes("restore"))).toEqual(expected);
});
