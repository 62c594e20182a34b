// Runs `blum start --demo` as a user does, and looks at its topics with `blum consume`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { expect, onTestFinished, test } from "vitest";

const blum = fileURLToPath(new URL("../../../../bin/blum", import.meta.url));

test("the demo's events reach every topic, one of them as a dead letter, and the command stops cleanly", async () => {
  const args = [blum, "start", "--demo", "--listen", "0", "--no-console", "--json"];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "ignore"] });
  const exited = once(child, "exit");
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines: { bootstrap?: string; url?: string; demo?: true }[] = [];
  for await (const line of createInterface(child.stdout)) {
    lines.push(JSON.parse(line));
    if (lines.at(-1)!.demo) break;
  }
  child.stdout.resume();
  expect(lines.at(-1)).toEqual({ demo: true });
  const environment = { BLUM_BOOTSTRAP: lines[0]!.bootstrap, BLUM_REGISTRY: lines[1]!.url };
  const first = async (topic: string) => (await runBlumWith({ environment }, "consume", topic, "-c", "1")).out;
  expect(JSON.parse(await first("orders"))).toMatchObject({ total: expect.any(Number) });
  expect(JSON.parse(await first("bestsellers")).sold).toBeGreaterThan(0);
  expect(JSON.parse(await first("revenue-by-city")).revenue).toBeGreaterThan(0);
  expect(await first("payments-dlq")).toMatch(/^\{"order_id":\d+,"amount":[\d.]+,"met\n$/);
  child.kill("SIGTERM");
  expect(await exited).toEqual([0, null]);
});
