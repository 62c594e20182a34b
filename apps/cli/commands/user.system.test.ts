// Runs `blum user set` at a terminal, simulated by `script` (util-linux): it asks for the password and never shows it.
import { spawn, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin } from "@blumfeld/client";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");
const canPretend =
  existsSync(join(root, "dist", "blum.mjs")) &&
  process.platform === "linux" &&
  spawnSync("script", ["--version"]).error === undefined;

test.skipIf(!canPretend)("a password is typed unseen", async () => {
  const broker = await startBroker({ storage: "memory", port: 0 });
  try {
    const command = `${process.execPath} ${join(root, "bin", "blum")} user set bob --bootstrap ${broker.bootstrap}`;
    const terminal = spawn("script", ["--quiet", "--return", "--command", command, "/dev/null"]);
    let screen = "";
    terminal.stdout.on("data", (chunk) => {
      screen += chunk;
      if (String(chunk).includes("Password of bob")) terminal.stdin.write("hush hush\r");
    });
    expect(await new Promise((resolve) => terminal.once("close", resolve))).toBe(0);
    expect(screen).toContain("bob can log in with SCRAM-SHA-512");
    expect(screen).not.toContain("hush");
    await using admin = new Admin({ bootstrapServers: broker.bootstrap });
    expect(await admin.describeUsers()).toEqual([expect.objectContaining({ name: "bob" })]);
  } finally {
    await broker.close();
  }
});

test("a password in another encoding is refused without being shown", async () => {
  const { code, error } = await runBlumWith({ input: Buffer.from("größe", "latin1") }, "user", "set", "bob");
  expect([code, error]).toEqual([1, expect.stringContaining("not encoded in UTF-8")]);
  expect(error).not.toContain("gr");
});
