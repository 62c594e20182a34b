// Finds out whether the Kafka tables of a job can be written in transactions, if they name no guarantee.
import { Admin, KafkaError } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import type { ConnectorHost } from "../connector.ts";
import { adminOptionsOf, producerOptionsOf } from "./cluster-login.ts";
import { ClusterWatch } from "./cluster-watch.ts";
import type { KafkaTableOptions } from "./kafka-options.ts";

const retryMs = 1000;
/** No topic has this partition, so a commit for it shows the permissions and stores nothing. */
const absentPartition = 2 ** 31 - 1;

/** The id begins with the topic's name, so that a permission for a team's prefix covers it. */
export const defaultTransactionalId = (topic: string, key: string): string => `${topic}-sql-${key}`;

/** Returns what in the options of these tables stands against one transaction for all of them, as a clause. */
export function optionAgainstTransaction(tables: readonly KafkaTableOptions[]): string | null {
  if (new Set(tables.map(({ properties }) => properties.get("bootstrap.servers"))).size > 1)
    return "it writes to several clusters";
  if (tables.some(({ topics }) => topics.length === 0)) return "it writes to a 'topic-pattern'";
  const producerSettingsOf = ({ properties }: KafkaTableOptions): string =>
    JSON.stringify(producerOptionsOf(properties, undefined));
  // The tables of a transaction share one producer.
  if (new Set(tables.map(producerSettingsOf)).size > 1) return "its tables have different producer settings";
  const { acks, idempotent, inFlightRequestsMax = 1 } = producerOptionsOf(tables[0]!.properties, undefined);
  if (acks === 0 || acks === 1) return `its producer has acks=${acks}`;
  return idempotent === false || inFlightRequestsMax > 5 ? "its producer is not idempotent" : null;
}

/** A key is the id of its job, a dash and a random part. */
export const newTransactionKey = (jobId: string, random: number): string =>
  `${jobId}-${Math.floor(random * 2 ** 32).toString(16)}`;

export interface NewTransaction {
  readonly key: string;
  /** Whether the job with this id is known to have ended. */
  readonly hasEnded: (jobId: string) => boolean;
}

/**
 * Asks the table's cluster, and waits while that is unavailable. Returns a clause, or null if nothing is in the way. In
 * that case, it has also aborted the transactions that ended jobs have left open.
 */
export async function clusterObstacle(
  { properties, topics }: KafkaTableOptions,
  { hasEnded, key }: NewTransaction,
  host: Pick<ConnectorHost, "login" | "timers" | "warn">,
  signal: AbortSignal,
): Promise<string | null> {
  const topic = topics[0]!;
  await using admin = new Admin(adminOptionsOf(properties, host.login));
  const watch = new ClusterWatch(properties, host);
  for (;;) {
    try {
      const obstacle = await watch.during(permissionObstacle(admin, topic, defaultTransactionalId(topic, key), signal));
      if (obstacle === null) await watch.during(abortLeftOvers(admin, hasEnded, signal));
      return obstacle;
    } catch (error) {
      if (!(error instanceof KafkaError) || !error.retriable) throw error;
      await sleep(host.timers, retryMs, signal);
      signal.throwIfAborted();
    }
  }
}

/**
 * A job that ends during an outage cannot abort its transaction. Its successor has another transactional id, so readers
 * would wait for the transaction's timeout.
 */
async function abortLeftOvers(admin: Admin, hasEnded: NewTransaction["hasEnded"], signal: AbortSignal): Promise<void> {
  try {
    for (const { transactionalId } of await admin.listTransactions({ states: ["Ongoing"] }, { signal })) {
      const jobId = /-sql-(\w+)-[\da-f]+$/.exec(transactionalId)?.[1];
      if (jobId !== undefined && hasEnded(jobId)) await admin.fenceProducer(transactionalId, { signal });
    }
  } catch (error) {
    // One broker that is down, or another user's transaction, must not keep the job from starting.
    if (!(error instanceof KafkaError)) throw error;
    signal.throwIfAborted();
  }
}

async function permissionObstacle(
  admin: Admin,
  topic: string,
  id: string,
  signal: AbortSignal,
): Promise<string | null> {
  const obstacle = await admin.transactionObstacle(id, { signal });
  if (obstacle !== null) return obstacle;
  // The transaction stores the checkpoint's number as an offset in this topic, in a group that is named like the id.
  const offset = { topic, partition: absentPartition, offset: 0 };
  const code = await admin.alterGroupOffsets(id, [offset], { signal }).then(
    ([result]) => result?.error?.code,
    (error: unknown) => {
      if (error instanceof KafkaError && error.code === "GROUP_AUTHORIZATION_FAILED") return error.code;
      throw error;
    },
  );
  if (code === "GROUP_AUTHORIZATION_FAILED") return `its user lacks the permission Read on the group ${id}`;
  return code === "TOPIC_AUTHORIZATION_FAILED" ? `its user lacks the permission Read on the topic ${topic}` : null;
}
