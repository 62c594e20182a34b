// Runs `blum user set` at a terminal: it asks for the password and never shows it.
import { Admin } from "@blumfeld/client";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { hasTerminal, typeAtTerminal } from "@blumfeld/testing/support/type-at-terminal.ts";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

test.skipIf(!hasTerminal)("a password is typed unseen", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const words = `user set bob --bootstrap ${broker.bootstrap}`;
  const { code, screen } = await typeAtTerminal(words, "Password of bob", "hush hush\r");
  expect(code).toBe(0);
  expect(screen).toContain("bob can log in with SCRAM-SHA-512");
  expect(screen).not.toContain("hush");
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  expect(await admin.describeUsers()).toEqual([expect.objectContaining({ name: "bob" })]);
});

test("a password in another encoding is refused without being shown", async () => {
  const { code, error } = await runBlumWith({ input: Buffer.from("größe", "latin1") }, "user", "set", "bob");
  expect([code, error]).toEqual([1, expect.stringContaining("not encoded in UTF-8")]);
  expect(error).not.toContain("gr");
});
