import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { defineSource } from "../api/connector.ts";
import { TestWorker } from "./test-support/test-worker.ts";

test("the worker does not wait for a connector that hangs while it starts", async () => {
  const folder = mkdtempSync(join(tmpdir(), "connect-runtime-"));
  let isStarted = false;
  const hanging = defineSource({
    kind: "source",
    name: "Hanging",
    version: "1",
    settings: {},
    start: () => {
      isStarted = true;
      return new Promise<never>(() => {});
    },
    startTask: () => ({ poll: () => [] }),
  });
  // With its offsets in a file, this worker needs no broker.
  const worker = await TestWorker.start("127.0.0.1:1", [hanging], {
    "offset.storage.file.filename": join(folder, "offsets"),
    "task.shutdown.graceful.timeout.ms": "20",
  });
  await worker.runtime.startConnector("hung", { "connector.class": "Hanging" }, "STARTED");
  expect(isStarted).toBe(true);
  await worker.runtime.setConnectorTarget("hung", "PAUSED");
  await worker.runtime.stopConnector("hung");
  expect(worker.reports).toEqual([]);
  await worker.runtime.close();
  rmSync(folder, { recursive: true });
});
