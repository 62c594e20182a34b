import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { sleep } from "@blumfeld/core/base";
import { VirtualTime } from "@blumfeld/host/simulated";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, onTestFinished, test } from "vitest";
import { liveProbe, watchLiveness } from "./liveness.ts";

// A letter for each probe: a response (r), a timeout (t), or a timeout that the command itself notices late (l).
test.each([
  ["rtr", []],
  ["ttr", ["warn", "info"]],
  ["ttttttrtttttt", ["warn", "info", "warn"]],
  ["llllllllll", []],
  ["tttltttt", ["warn", "error", "killed"]],
])("the probes %s lead to %j", async (letters, expected) => {
  const time = new VirtualTime();
  const logger = lineLogger();
  const stop = new AbortController();
  const left = [...letters];
  const probe = async (timeoutMs: number) => {
    const letter = left.shift();
    if (letter === undefined) stop.abort();
    await sleep(time, timeoutMs + (letter === "l" ? 1001 : 1000));
    return letter === "r";
  };
  const parts = { title: "Registry", clock: time, timers: time, logger, signal: stop.signal };
  await time.until(watchLiveness(probe, () => logger.lines.push("killed"), parts));
  expect(logger.lines.map((line) => line.split(":")[0])).toEqual(expected);
});

test.each<[string, RequestListener, boolean]>([
  ["responds", (request, response) => request.url === "/live" && response.end("ok\n"), true],
  ["rejects the connection", (request) => request.socket.destroy(), true],
  ["is silent", () => {}, false],
])("a service that %s", async (_name, listener, isLive) => {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const parts = { clock: new VirtualTime(), logger: lineLogger(), signal: new AbortController().signal };
  const probe = liveProbe(`mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`, parts);
  expect(await probe(isLive ? 60_000 : 1)).toBe(isLive);
});
