// Tests Windows' way of `kafka-server-stop`. On the other systems, Unix sockets stand in for its named pipes.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { StopPipes } from "@blumfeld/host/process";
import { processIo } from "@blumfeld/terminal/io";
import { isWine } from "@blumfeld/testing/support/wine.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { supervisedVariable } from "../base/supervised.ts";
import { listenForStop, stopNodes } from "./stop-nodes.ts";

function machine(pipeCount: number) {
  const folder = mkdtempSync(join(tmpdir(), "stop-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const prefix = process.platform === "win32" ? `\\\\.\\pipe\\${basename(folder)}` : join(folder, "pipe");
  const pipes = new StopPipes(prefix, pipeCount);
  const listen = pipes.listen.bind(pipes);
  const stop = vi.fn();
  pipes.listen = async (isMeant) => {
    const server = await listen(isMeant, stop);
    onTestFinished(() => void server.close());
    return server;
  };
  const file = join(folder, "server.properties");
  writeFileSync(file, "node.id=4\nprocess.roles=broker\n");
  return { file, pipes, stop };
}

test.each([
  [{}, 1],
  [{ nodeId: "4", processRole: "controller" }, 1],
  [{ nodeId: "5" }, 0],
  [{ processRole: "broker" }, 1],
  [{ processRole: "controller" }, 0],
])("%j stops %i nodes, and never a supervised one", async (selection, count) => {
  const { file, pipes, stop } = machine(3);
  await listenForStop({ ...processIo, environment: {} }, file, pipes);
  await listenForStop({ ...processIo, environment: { [supervisedVariable]: "1" } }, file, pipes);
  expect(await stopNodes(selection, pipes)).toBe(count);
  await vi.waitFor(() => expect(stop).toHaveBeenCalledTimes(count));
});

test.skipIf(isWine)("each node takes a pipe of its own, and one that gets none says so", async () => {
  const { pipes } = machine(2);
  const error = vi.fn();
  for (let node = 0; node < 3; node++) await listenForStop({ ...processIo, environment: {}, error }, null, pipes);
  expect(error.mock.calls).toEqual([[expect.stringContaining("all 2 pipes")]]);
  expect(await stopNodes({}, pipes)).toBe(2);
});
