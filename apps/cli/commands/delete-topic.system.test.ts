// Runs `blum topic delete` at a terminal, where it asks before it deletes a topic that a group has read.
import { Admin } from "@blumfeld/client";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { hasTerminal, typeAtTerminal } from "@blumfeld/testing/support/type-at-terminal.ts";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

test.skipIf(!hasTerminal).each([
  ["y", "y\r", 0, []],
  ["Enter", "\r", 1, ["orders"]],
  ["Ctrl+D", "\u0004", 1, ["orders"]],
])("the answer %s decides about the deletion", async (_name, keys, code, remaining) => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap };
  await runBlumWith({ environment, input: "a\nb\n" }, "produce", "orders");
  await runBlumWith({ environment }, "consume", "orders", "--group", "billing", "--count", "1");
  const words = `topic delete orders --bootstrap ${broker.bootstrap}`;
  expect(await typeAtTerminal(words, "Delete orders? [y/N]", keys)).toEqual({
    code,
    screen: expect.stringMatching(/loses up to 2 records.*Delete orders/s),
  });
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  const names = (await admin.listTopics()).map(({ name }) => name);
  expect(names.filter((name) => name === "orders")).toEqual(remaining);
});
