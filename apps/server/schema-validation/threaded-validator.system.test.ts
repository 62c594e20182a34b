// Tests how the broker watches the thread that checks records by their schemas.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Timers } from "@blumfeld/core/base";
import { logConfigDefaults } from "@blumfeld/core/log";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { silentLogger } from "@blumfeld/host/logging";
import { MetricRegistry } from "@blumfeld/host/metrics";
import { systemClock } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { checkMsMax, ThreadedValidator } from "./threaded-validator.ts";

test("a batch is not refused for good because the whole process was stopped for a while", async () => {
  const looks: (() => void)[] = [];
  const timers: Timers = {
    atTurnEnd: (callback) => void setImmediate(callback),
    after: (_ms, callback) => {
      looks.push(callback);
      return { cancel: () => {} };
    },
    nextTurn: (callback) => void setImmediate(callback),
  };
  let stoppedMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + stoppedMs };
  const registry = createServer((_request, response) => void response.writeHead(503).end());
  await new Promise<void>((resolve) => registry.listen(0, "127.0.0.1", resolve));
  const { port } = registry.address() as AddressInfo;
  const address = { url: `http://127.0.0.1:${port}`, login: undefined, tls: undefined };
  const meter = new MetricRegistry();
  const validator = new ThreadedValidator({ registry: () => address, clock, timers, logger: silentLogger, meter });
  const part = { isDecoded: false, subject: "topic", isOnlyIfRegistered: false } as const;
  const config = { ...logConfigDefaults, schemaValidation: { key: null, value: part } };
  const builder = new RecordBatchBuilder();
  builder.append(0, null, Buffer.from([0, 0, 0, 0, 1]));
  const { refusal, release } = validator.check(builder.build(), "t", config);
  stoppedMs = checkMsMax * 2;
  looks.shift()!();
  // The registry answers with errors. So the thread reports that the batch could not be checked, and the client sends it again.
  expect(await refusal).toMatchObject({ errorCode: ErrorCode.REQUEST_TIMED_OUT });
  release();
  await validator.close();
  registry.close();
});
