// Makes a test fail, and compares its message with the one in docs/apps/testkit.md. The tests that the page shows run in
// testing/suites/examples/manual.system.test.ts.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import * as testkit from "./index.ts";
import "./matchers/vitest.ts";

const page = readFileSync(
  join(dirname(fileURLToPath(import.meta.url)), "..", "..", "docs", "apps", "testkit.md"),
  "utf8",
);
const blocksOf = (language: string): string[] =>
  [...page.matchAll(new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``, "g"))].map(([, text]) => text!);

test("a failure reads as the page has it", async () => {
  await using cluster = await testkit.startCluster();
  const topic = await cluster.createTopic("orders");
  await topic.send({ key: "41", value: '{"amount":1}' });
  await topic.send({ key: "42", value: '{"amount":3,"unit":"apples"}' });
  const failing = expect(topic).toContainRecord({ key: "42", value: { amount: 4 } }, { withinMs: 0 });
  const { message } = (await failing.then(
    () => new Error("it did not fail"),
    (error: unknown) => error,
  )) as Error;
  expect(`${message.replaceAll(topic.name, "orders-4f1c93aa")}\n`).toBe(blocksOf("text")[0]);
});
