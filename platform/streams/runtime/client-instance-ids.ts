// The ids under which the cluster's operator finds the metrics of an application's clients (KIP-714).

import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { StreamsError } from "../errors.ts";

/** The ids of the application's clients, by the names of the clients: Java's `ClientInstanceIds`. */
export interface ClientInstanceIds {
  /** Such as `word-count-StreamThread-1-consumer`. */
  readonly consumerInstanceIds: ReadonlyMap<string, string>;
  /** Such as `word-count-StreamThread-1-producer`. */
  readonly producerInstanceIds: ReadonlyMap<string, string>;
}

/** A consumer or a producer. */
export interface IdentifiedClient {
  /** Null until a broker has assigned one. */
  readonly clientInstanceId: string | null;
  partitionsFor(topic: string, options: { readonly signal: AbortSignal }): Promise<unknown>;
}

export interface NamedId {
  readonly kind: "consumer" | "producer";
  readonly name: string;
  readonly id: string;
}

const lookEveryMs = 50;

/**
 * Waits until brokers have assigned an id to each client. A client asks for its id after its first contact with the cluster, so clients that had nothing to do
 * yet look up `topic`. Throws a StreamsError if that takes longer than `timeoutMs`.
 */
export async function instanceIdsOf(
  clients: readonly (readonly [kind: NamedId["kind"], name: string, client: IdentifiedClient])[],
  topic: string,
  timeoutMs: number,
): Promise<NamedId[]> {
  const late = AbortSignal.timeout(timeoutMs);
  const waiting = clients.map(async ([kind, name, client]): Promise<NamedId> => {
    if (client.clientInstanceId === null) await client.partitionsFor(topic, { signal: late }).catch(() => {});
    while (client.clientInstanceId === null) {
      if (late.aborted)
        throw new StreamsError(
          `no broker has assigned an id to ${name} within ${timeoutMs} ms: the clients must have metricsPush, and the brokers must accept the metrics of clients (KIP-714)`,
        );
      await sleep(systemTimers, lookEveryMs, late);
    }
    return { kind, name, id: client.clientInstanceId };
  });
  return Promise.all(waiting);
}

export function clientInstanceIds(ids: readonly NamedId[]): ClientInstanceIds {
  const of = (wanted: NamedId["kind"]) =>
    new Map(ids.flatMap(({ id, kind, name }) => (kind === wanted ? [[name, id] as const] : [])));
  return { consumerInstanceIds: of("consumer"), producerInstanceIds: of("producer") };
}
