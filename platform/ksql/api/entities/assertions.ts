// ASSERT TOPIC and ASSERT SCHEMA, which wait until something exists or is gone.
import { assert, sleep } from "@blumfeld/core/base";
import { RegistryCallError, type RegistryClient } from "@blumfeld/registry/client";
import { refusal } from "../../base/errors.ts";
import { WithOptions } from "../../engine/options.ts";
import type { StatementOf } from "../../syntax/index.ts";
import { apiError } from "../base/errors.ts";
import type { ApiCall } from "../base/request.ts";

const timeoutMsDefault = 1000;
const timeoutMsMax = 3_600_000;
const pollMs = 100;

/**
 * Polls `problem` until it returns null, which means that the assertion holds. At the statement's timeout, rejects with
 * the problem that it has last returned.
 */
async function waitFor(
  { at, timeoutMs }: StatementOf<"assertTopic" | "assertSchema">,
  call: ApiCall,
  problem: () => Promise<string | null>,
): Promise<void> {
  const waitMs = timeoutMs ?? timeoutMsDefault;
  if (waitMs > timeoutMsMax) throw refusal(`TIMEOUT is ${waitMs} ms: the limit is 1 HOUR.`, at);
  for (let leftMs = waitMs; ; leftMs -= pollMs) {
    const found = await problem();
    if (found === null) return;
    if (call.stopping.aborted) throw apiError("stopping", "The server is stopping. Send the statement again.");
    if (leftMs <= 0 || call.signal.aborted) throw apiError("assertionFailed", `${found} after ${waitMs} ms.`);
    await sleep(call.timers, Math.min(pollMs, leftMs), call.signal);
  }
}

/** Returns the message for something that exists but should not, or the reverse. Null if it is as `wanted`. */
const existenceProblem = (what: string, exists: boolean, wanted: boolean): string | null =>
  exists === wanted ? null : `${what} ${exists ? "still exists" : "does not exist"}`;

/** Runs ASSERT [NOT EXISTS] TOPIC. An existing topic must also have the PARTITIONS and REPLICAS that WITH gives. */
export async function assertTopic(statement: StatementOf<"assertTopic">, call: ApiCall): Promise<object> {
  const { exists, topic } = statement;
  const options = new WithOptions(statement.options, ["PARTITIONS", "REPLICAS"]);
  const wanted = {
    partitions: options.integer("PARTITIONS", 1, 2 ** 31 - 1),
    replicas: options.integer("REPLICAS", 1, 2 ** 15 - 1),
  };
  await waitFor(statement, call, async () => {
    const facts = await call.access.cluster.topic(topic);
    if (facts === null || !exists) return existenceProblem(`The topic ${topic}`, facts !== null, exists);
    const differs = (fact: keyof typeof wanted) => wanted[fact] !== undefined && wanted[fact] !== facts[fact];
    const wrong = (["partitions", "replicas"] as const).find(differs);
    return wrong === undefined ? null : `The topic ${topic} has ${facts[wrong]} ${wrong} instead of ${wanted[wrong]}`;
  });
  return { "@type": "assert_topic", topicName: topic, exists };
}

export async function assertSchema(statement: StatementOf<"assertSchema">, call: ApiCall): Promise<object> {
  const { exists, id, subject } = statement;
  const { registry } = call.access.cluster;
  if (registry === null)
    throw apiError("noRegistry", "ASSERT SCHEMA needs a Schema Registry. Set ksql.schema.registry.url.");
  const what = `The schema${id === null ? "" : ` with the id ${id}`}${subject === null ? "" : ` of the subject ${subject}`}`;
  await waitFor(statement, call, async () => existenceProblem(what, await hasSchema(registry, subject, id), exists));
  return { "@type": "assert_schema", subject, id, exists };
}

/** Whether the registry has the subject, a schema with the id or, if both are given, that schema under that subject. */
async function hasSchema(registry: RegistryClient, subject: string | null, id: number | null): Promise<boolean> {
  if (id === null) {
    assert(subject !== null, "the grammar demands a subject or an id");
    return (await registry.versions(subject)).length > 0;
  }
  try {
    const subjects = await registry.subjectsOf(id);
    return subject === null ? subjects.length > 0 : subjects.includes(subject);
  } catch (error) {
    if (error instanceof RegistryCallError && error.status === 404) return false;
    throw error;
  }
}
