// Tests which versions of the protocol a transactional producer uses, and the producer id 0.
import { ApiKey } from "@blumfeld/core/protocol";
import { afterEach, expect, test } from "vitest";
import { recordOf, TransactionFixture } from "../test-support/transaction-fixture.ts";

let fixture: TransactionFixture;

afterEach(() => fixture.close());

const endVersions = (): number[] => fixture.cluster.requestsOf(ApiKey.EndTxn).map(({ version }) => version);

test("the newest features count, also if a connection that was opened later reports older ones", async () => {
  fixture = new TransactionFixture(2);
  const report = (level: number): void => {
    const finalizedFeatures = [
      { name: "group.version", minVersionLevel: 1, maxVersionLevel: 1 },
      { name: "transaction.version", minVersionLevel: level, maxVersionLevel: level },
    ];
    const answer = { ...fixture.cluster.apiVersions(), finalizedFeaturesEpoch: level, finalizedFeatures };
    fixture.faults.clear();
    fixture.faults.plan(ApiKey.ApiVersions, () => ({ answer }), Infinity);
    fixture.cluster.network.cut("node1:9092");
  };
  const producer = fixture.producer();
  for (const level of [2, 1, 1]) {
    report(level);
    await fixture.copy(producer, "a", 1);
  }
  expect(endVersions()).toEqual([5, 5, 5]);
});

test("a producer changes to v2 between two transactions, with a new epoch", async () => {
  fixture = new TransactionFixture(1);
  const producer = fixture.producer();
  await fixture.copy(producer, "a", 1);
  fixture.model.isV2 = true;
  fixture.cluster.network.cut("node1:9092");
  await fixture.copy(producer, "b", 2);
  await fixture.copy(producer, "c", 3);
  expect([endVersions(), fixture.count(ApiKey.InitProducerId)]).toEqual([[4, 4, 5], 2]);
});

test("only two-phase commit needs InitProducerId v6", async () => {
  fixture = new TransactionFixture(1);
  const versions = fixture.cluster.apiVersions();
  const apiKeys = versions.apiKeys!.map((api) =>
    api.apiKey === ApiKey.InitProducerId ? { ...api, maxVersion: 5 } : api,
  );
  fixture.faults.plan(ApiKey.ApiVersions, () => ({ answer: { ...versions, apiKeys } }), Infinity);
  await fixture.copy(fixture.producer(), "a", 1);
  const initialized = fixture.producer({ twoPhaseCommit: true }).initTransactions();
  await expect(fixture.until(initialized)).rejects.toMatchObject({ fate: "fatal" });
});

test("the producer id 0 gets its new epochs, and its prepared transaction is kept", async () => {
  fixture = new TransactionFixture(2);
  fixture.cluster.nextProducerId = () => 0;
  const producer = fixture.producer({ twoPhaseCommit: true });
  await fixture.copy(producer, "a", 1);
  const tx = producer.beginTransaction();
  tx.send(recordOf("b"));
  expect(await fixture.until(tx.prepare())).toBe("0:1");
  const next = fixture.producer({ twoPhaseCommit: true });
  expect(await fixture.until(next.initTransactions({ keepPrepared: true }))).toBe("0:1");
});
