// A transaction whose markers cannot be written must not delay the first writes of other producers' transactions, in whichever order they arrive.
import { ErrorCode } from "@blumfeld/core/protocol";
import { type RunningCluster, startCluster } from "blumfeld";
import { afterEach, expect, test } from "vitest";
import { Asker, type Identity, noIdentity } from "./asker.ts";

const timeoutMs = 60_000;
const produceVersion = 12;
const producerCount = 3;

let cluster: RunningCluster;
const askers: Asker[] = [];
afterEach(async () => {
  for (const asker of askers.splice(0)) await asker[Symbol.asyncDispose]();
  await cluster.close();
});

async function begun(asker: Asker, transactionalId: string): Promise<Identity> {
  const { errorCode, producerEpoch, producerId } = await asker.initProducer(transactionalId, noIdentity, timeoutMs);
  expect(errorCode).toBe(ErrorCode.NONE);
  return { producerEpoch, producerId };
}

test("a transaction that cannot complete holds up no other producer's first write", async () => {
  // With these settings, a request that waits for the stuck transaction waits as long as the whole test. If another producer's request had to queue behind it,
  // the test would fail.
  const properties = {
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.min.isr": 1,
    "add.partitions.to.txn.retry.backoff.max.ms": 50_000,
  };
  cluster = await startCluster({ brokers: 3, properties });
  const portOf = (nodeId: number): number =>
    Number(cluster.nodes.find((node) => node.nodeId === nodeId)!.bootstrap.split(":")[1]);
  const asker = (): Asker => {
    const made = new Asker([portOf(1), portOf(2)]);
    askers.push(made);
    return made;
  };
  const own = asker();
  await own.createTopic("stuck", [1, 3], 2);
  await own.createTopic("led-by-1", [1], 1);
  await own.createTopic("led-by-2", [2], 1);
  await begun(own, "first");
  await cluster.nodes.find(({ nodeId }) => nodeId === 3)!.stop();
  const before = await begun(own, "stuck");
  expect(await own.addPartition("stuck", before, "stuck")).toBe(ErrorCode.NONE);
  const end = await own.endTransaction("stuck", before, true, 5);
  expect(end.errorCode).toBe(ErrorCode.NONE);
  const answered: string[] = [];
  for (const topic of ["led-by-1", "led-by-2"])
    for (let count = 0; count < producerCount; count++)
      asker()
        .produce("stuck", end, topic, produceVersion)
        .then(
          () => answered.push(topic),
          () => {},
        );
  for (const topic of ["led-by-1", "led-by-2"])
    for (let count = 0; count < producerCount; count++) {
      const transactionalId = `${topic}-${count}`;
      const identity = await begun(own, transactionalId);
      expect(await own.produce(transactionalId, identity, topic, produceVersion)).toBe(ErrorCode.NONE);
    }
  expect(answered).toEqual([]);
});
