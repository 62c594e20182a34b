// Runs `blum start --demo` from the installed tarball, and looks at its topics with `blum consume`.
import { rmSync } from "node:fs";
import { installedProject, installMsMax } from "@blumfeld/testing/support/installed-packages.ts";
import { startCommand } from "@blumfeld/testing/support/service/started-command.ts";
import { installedBlum } from "@blumfeld/testing/support/user-programs.ts";
import { expect, onTestFinished, test } from "vitest";

test("the demo's events reach every topic, one of them as a dead letter", { timeout: installMsMax }, async () => {
  const project = await installedProject();
  const { blum, end, output, urls } = await startCommand(installedBlum(project), project, ["--demo", "--listen", "0"]);
  onTestFinished(async () => {
    await end("SIGKILL");
    rmSync(project, { recursive: true, force: true, maxRetries: 10 });
  });
  await expect.poll(output, { timeout: 180_000 }).toContain(`The demo runs: ${urls.console}`);
  const first = (topic: string) => blum("consume", topic, "-c", "1");
  expect(JSON.parse(await first("orders"))).toMatchObject({ total: expect.any(Number) });
  expect(JSON.parse(await first("bestsellers")).sold).toBeGreaterThan(0);
  expect(JSON.parse(await first("revenue-by-city")).revenue).toBeGreaterThan(0);
  expect(await first("payments-dlq")).toMatch(/^\{"order_id":\d+,"amount":[\d.]+,"met\n$/);
  expect(await end("SIGTERM")).toBe(0);
});
