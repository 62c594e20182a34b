// Changes the log levels of a running broker with Kafka's tools (KIP-412). A new level applies from the next line on, also to the loggers below the changed
// one.

import { connect } from "node:net";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { createProcessLogger, type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

interface Line {
  readonly logger: string;
  readonly level: number;
  readonly msg: string;
}

const lines: Line[] = [];
const logger = createProcessLogger({
  level: "info",
  isTerminal: false,
  write: (line) => void lines.push(JSON.parse(line)),
});
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0, logger, loggers: logger.loggers });
});
afterAll(() => broker.close());

async function alter(...change: string[]): Promise<void> {
  const entity = ["--entity-type", "broker-loggers", "--entity-name", "1", "--alter"];
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap };
  const { code, error } = await runBlumWith({ environment }, "kafka-configs", ...entity, ...change);
  expect([code, error]).toEqual([0, ""]);
}

/**
 * Sends the broker a request that only controllers handle, and returns the lines that the broker logs about it. For each API, the broker logs such a line at
 * most once in ten seconds.
 */
async function linesAbout(apiKey: number): Promise<Line[]> {
  const before = lines.length;
  const request = Buffer.from("0000000b0000000000000007ffff0000", "hex").subarray(0, 15);
  request.writeInt16BE(apiKey, 4);
  await new Promise<void>((resolve) => {
    const socket = connect({ port: broker.port, host: "127.0.0.1" }, () => socket.write(request));
    socket.on("error", () => {}).on("close", () => resolve());
  });
  return lines.slice(before);
}

test("levels are taken over from the logger above, or from the root", async () => {
  expect(await linesAbout(52)).toMatchObject([{ logger: "kafka.request.logger", level: 40 }]);
  await alter("--add-config", "kafka.request.logger=ERROR");
  expect(await linesAbout(53)).toEqual([]);
  await alter("--delete-config", "kafka.request.logger");
  expect(await linesAbout(54)).toHaveLength(1);
  await alter("--add-config", "kafka=FATAL");
  expect(await linesAbout(56)).toEqual([]);
  await alter("--add-config", "kafka.request.logger=INFO");
  expect(await linesAbout(58)).toHaveLength(1);
});

test("one logger can say more than the others", async () => {
  const controller = logger.child({ logger: "kafka.controller" });
  await alter("--add-config", "kafka=INFO");
  const before = lines.length;
  controller.debug({}, "not yet");
  await alter("--add-config", "kafka.controller=DEBUG");
  controller.debug({}, "now");
  logger.debug({}, "not here");
  expect(lines.slice(before).map(({ msg }) => msg)).toEqual(["now"]);
});
