// Only a failure that is the record's fault uses up attempts and makes a dead letter.

import { failureClassOf } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, onTestFinished, test } from "vitest";
import { clientError } from "../base/errors.ts";
import { TransactionError } from "../producer/transaction-error.ts";
import { ConsumerFixture } from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";

/** Runs a handler that throws these errors one after another, and then succeeds. It has two attempts. */
async function runWith(errors: readonly Error[]) {
  const fixture = new ConsumerFixture();
  onTestFinished(() => fixture.close());
  fixture.cluster.createTopic("dead", 1);
  fixture.fill(0, 1);
  const warnings: string[] = [];
  const warn = (fields: object, text: string): void => {
    if ("offset" in fields) warnings.push(text);
  };
  const consumer = fixture.member({ autoCommitIntervalMs: 200, logger: { ...silentLogger, warn } });
  let calls = 0;
  const eachMessage = (): void => {
    if (calls++ < errors.length) throw errors[calls - 1];
  };
  const run = new Outcome(consumer.run({ eachMessage, retry: { delays: [10], deadLetter: "dead" } }));
  await fixture.advance(3000);
  const dead = fixture.cluster.valuesOf("dead", 0);
  return { calls, committed: fixture.committed() ?? 0, dead, error: run.error, warnings };
}

const outage = clientError("CLIENT_DELIVERY_TIMEOUT", "away");
const bad = new Error("bad");

test("an outage is logged, and uses up no attempt", async () => {
  const warnings = [expect.stringContaining("unavailable")];
  expect(await runWith([outage, outage, outage, bad])).toEqual({ calls: 5, committed: 1, dead: [], warnings });
});

test("a dead letter is logged", async () => {
  const warnings = [expect.stringContaining("dead-letter topic dead")];
  expect(await runWith([bad, bad])).toEqual({ calls: 2, committed: 1, dead: ["v0"], warnings });
});

test("a wrong configuration ends the run before the message", async () => {
  const error = clientError("CLIENT_TLS_FAILED", "unknown authority");
  expect(await runWith([error])).toEqual({ calls: 1, committed: 0, dead: [], error, warnings: [] });
});

test.each(["CLIENT_SERDE_FAILED", "CORRUPT_MESSAGE", "UNKNOWN_TOPIC_OR_PARTITION", "MESSAGE_TOO_LARGE"] as const)(
  "%s has the class of its cause",
  (code) => {
    const classes = [bad, outage].map((cause) => failureClassOf(clientError(code, "failed", cause)));
    expect(classes).toEqual(["record", "unavailable"]);
  },
);

test.each(["fatal", "unknown"] as const)("a transaction with the fate %s ends the run", async (fate) => {
  const error = new TransactionError(outage, fate);
  expect(await runWith([error])).toEqual({ calls: 1, committed: 0, dead: [], error, warnings: [] });
});

test("an aborted transaction has the class of its cause", () => {
  expect(failureClassOf(new TransactionError(outage, "abort"))).toBe("unavailable");
});

test("a dead letter that the brokers cannot take in time is written when they can", async () => {
  const fixture = new ConsumerFixture();
  onTestFinished(() => fixture.close());
  fixture.cluster.createTopic("dead", 1);
  fixture.fill(0, 1);
  fixture.faults.refuse(ApiKey.Produce, ErrorCode.NOT_ENOUGH_REPLICAS, 20);
  const consumer = fixture.member({ logger: silentLogger, retryBackoffMs: 10_000, retryBackoffMsMax: 10_000 });
  const run = new Outcome(
    consumer.run({ eachMessage: () => Promise.reject(bad), retry: { delays: [10], deadLetter: "dead" } }),
  );
  await fixture.advance(300_000);
  expect([run.error, fixture.cluster.valuesOf("dead", 0)]).toEqual([undefined, ["v0"]]);
});
