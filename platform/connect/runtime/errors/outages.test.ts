// An outage skips no record, converts none twice, and uses up no restart.
import type { Message } from "@blumfeld/client";
import { withFailureClass } from "@blumfeld/core/base";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { RetriableError } from "../../api/connector.ts";
import { StageError } from "../../pipeline/pipeline.ts";
import { restartLimits } from "../base/worker-parts.ts";
import { SinkBatch } from "../sink/sink-batch.ts";
import { RecordErrorPolicy } from "./record-error-policy.ts";
import { RecordErrors } from "./record-errors.ts";
import { Restarts, WaitedTooLong } from "./restarts.ts";

const outage = withFailureClass(new Error("away"), "unavailable");
const refusal = withFailureClass(new RetriableError("no login"), "configuration");
const messageAt = (partition: number, offset: number) => ({ topic: "a", partition, offset }) as Message;

function errorsOf(isTolerant: boolean): RecordErrors {
  const settings = { isTolerant, retryTimeoutMs: 0, retryDelayMsMax: 1, logsErrors: false, logsRecords: false };
  const control = { clock: new VirtualTime() } as never;
  const policy = new RecordErrorPolicy(settings);
  return new RecordErrors({ settings, policy, control, deadLetters: null }, {} as never);
}

test.each([
  [outage, true, "RetriableError"],
  [refusal, true, "Error"],
  [new RetriableError("later"), false, "RetriableError"],
  [new RetriableError("later"), true, "skip"],
  [new Error("bad"), false, "RecordFailure"],
])("%s with tolerance %s: %s", async (error, isTolerant, expected) => {
  const handled = errorsOf(isTolerant).handle(messageAt(0, 0), error);
  expect(await handled.catch(({ name }: Error) => name)).toBe(expected);
});

test("a batch continues at the record that has waited, also after it has lost a partition", async () => {
  const batch = new SinkBatch([messageAt(1, 9), ...[0, 1, 2, 3].map((offset) => messageAt(0, offset))]);
  const failures = [null, null, new Error("bad"), outage];
  const seen: number[] = [];
  const fromKafka = (original: Message) => {
    seen.push(original.offset);
    const failure = failures.shift();
    if (failure) throw new StageError("VALUE_CONVERTER", "avro", failure);
    return { original };
  };
  const turns = { begin() {}, next: () => null };
  const convert = () => batch.records({ fromKafka } as never, errorsOf(true), turns as never);
  await expect(convert()).rejects.toThrow("a-0 at offset 2 cannot be converted now: away");
  batch.drop([messageAt(1, 9)]);
  expect((await convert())!.map(({ original }) => original.offset)).toEqual([0, 2, 3]);
  expect(seen).toEqual([9, 0, 1, 2, 2, 3]);
});

const timeout = "blumfeld.task.retry.timeout.ms";
const later = new RetriableError("later");

test.each([
  [{ [timeout]: "-1" }, later, [null, null, null, null]],
  [{ [timeout]: "3000" }, later, [null, null, 1, null]],
  [{ "blumfeld.task.restarts.max": "2" }, later, [1, 2, undefined, 1]],
  [{}, refusal, [1, 2, 3, 1]],
  [{ [timeout]: "3000" }, new WaitedTooLong("gave up", { cause: outage }), [1, 2, 3, 1]],
  [{}, new WaitedTooLong("gave up", { cause: later }), [null, null, null, null]],
  [{}, new Error("cannot start", { cause: outage }), [null, null, null, null]],
  [{}, new Error("a bug"), [1, 2, 3, 1]],
])("with %j, the restarts after %s have the numbers %j", (config, error, numbers) => {
  for (const limits of [restartLimits(config, {}), restartLimits({}, config)]) {
    const restarts = new Restarts(limits);
    expect([0, 0, 0, 600_000].map((ranMs) => restarts.failed(ranMs, error)?.number)).toEqual(numbers);
    expect(restarts.describe({ delayMs: 1, number: null })).toContain("until the other system is back");
  }
});

test.each([
  [{}, 10_000],
  [{ "blumfeld.task.restart.delay.ms": "20000" }, 20_000],
  [{ "blumfeld.task.restart.delay.max.ms": "2000" }, 2000],
])("with %j, a task still restarts every %i ms after days of an outage", (config, delayMs) => {
  const restarts = new Restarts(restartLimits(config, {}));
  for (let count = 0; count < 20_000; count++) restarts.failed(0, outage);
  expect(restarts.failed(0, outage)).toEqual({ delayMs, number: null });
});
