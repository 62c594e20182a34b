// Tests that a node keeps logging when its installation is replaced while it runs, and that it keeps running when its log file is on a full disk. The lines
// written without pino must look like pino's.
import { spawnSync } from "node:child_process";
import { existsSync, openSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { pino, stdTimeFunctions } from "pino";
import { expect, test } from "vitest";
import { withoutPino } from "./logger.ts";

test("lines say without pino what they say with it", () => {
  const theirs: string[] = [];
  const ours: string[] = [];
  const options = { level: "debug", base: null, timestamp: stdTimeFunctions.isoTime };
  const loggers = [
    pino(options, { write: (line: string) => void theirs.push(line) }),
    withoutPino((line) => void ours.push(line), {}),
  ];
  const err = new TypeError("no such file");
  for (const logger of loggers) {
    const child = logger.child({ logger: "kafka" }).child({ partition: "orders-0" });
    logger.warn({}, "plain");
    child.debug({ offset: 7, nested: { a: [1] } }, 'with "fields"');
    child.error({ err, epoch: 3 }, "failed");
  }
  const withoutTime = (line: string): object => {
    const { time, ...rest } = JSON.parse(line) as { time: string };
    expect(time).toMatch(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/);
    return rest;
  };
  expect(ours.map(withoutTime)).toEqual(theirs.map(withoutTime));
  expect(ours).toHaveLength(3);
});

test.skipIf(!existsSync("/dev/full"))("a full disk under standard error", () => {
  const program = `
    import { createProcessLogger } from ${JSON.stringify(fileURLToPath(new URL("./logger.ts", import.meta.url)))};
    for (const isTerminal of [true, false]) {
      const logger = createProcessLogger({ level: "warn", isTerminal });
      for (let count = 0; count < 3; count++) logger.warn({}, "the disk is full");
    }
    console.log("still here");`;
  const args = ["--import", "tsx", "--input-type=module", "--eval", program];
  const { status, stdout } = spawnSync(process.execPath, args, {
    stdio: ["ignore", "pipe", openSync("/dev/full", "w")],
  });
  expect([status, String(stdout)]).toEqual([0, "still here\n"]);
});
