// Finds partitions without a leader, partitions with missing replicas, and transactions that have stayed open for so long that they block consumers.
import type { Admin, PartitionDescription } from "@blumfeld/client";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { type BrokerPlace, Spread } from "../cluster/spread.ts";
import { type DelayedTopic, delaySetting } from "./delayed-topics.ts";

/** At most this many partitions are checked for open transactions. */
const partitionsLookedIntoMax = 5000;
/** A finding names at most this many partitions. */
const namedMax = 3;
/** The topics that cannot spare a broker are all named, so many in each finding. */
const topicsPerFinding = 50;

interface Place extends PartitionDescription {
  readonly topic: string;
  readonly minIsr: number;
}

/** The result of `lookAtPartitions`: what it has found in the cluster's partitions. */
export interface SeenPartitions {
  readonly replicas: readonly Finding[];
  readonly count: number;
  readonly topicCount: number;
  readonly delayed?: readonly DelayedTopic[];
  /** The topics whose partitions are all in `led`. */
  readonly wholeTopics: readonly { readonly topic: string; readonly partitions: number }[];
  /** The partitions to check for open transactions: the first `partitionsLookedIntoMax` that have a leader. */
  readonly led: readonly { readonly topic: string; readonly partition: number }[];
}

/** Looks at all partitions, some thousand at a time, so that a large cluster takes little memory. */
export async function lookAtPartitions(admin: Admin, brokers: readonly BrokerPlace[]): Promise<SeenPartitions> {
  const replicas = new ReplicaCheck(brokers);
  const led: { readonly topic: string; readonly partition: number }[] = [];
  const wholeTopics: SeenPartitions["wholeTopics"][number][] = [];
  const delayed: DelayedTopic[] = [];
  let topicCount = 0;
  for await (const page of admin.describeAllTopics()) {
    // Skip topics that are being deleted.
    const topics = page.filter(({ error }) => error === null);
    const configs = await admin.describeConfigs(
      topics.map(({ name }) => ({ type: "topic" as const, name })),
      { keys: ["min.insync.replicas", delaySetting] },
    );
    for (const [index, { name: topic, partitions }] of topics.entries()) {
      const settingOf = (key: string) => configs[index]?.entries.find(({ name }) => name === key)?.value;
      const minIsr = Number(settingOf("min.insync.replicas") ?? 1);
      if (settingOf(delaySetting) === "true")
        delayed.push({ topic, brokerIds: [...new Set(partitions.flatMap((partition) => partition.replicas))] });
      const ledBefore = led.length;
      for (const partition of partitions) {
        replicas.take({ ...partition, topic, minIsr });
        if (partition.leader >= 0 && led.length < partitionsLookedIntoMax)
          led.push({ topic, partition: partition.partition });
      }
      topicCount++;
      if (led.length - ledBefore === partitions.length) wholeTopics.push({ topic, partitions: partitions.length });
    }
  }
  return { replicas: replicas.findings(), count: replicas.count, delayed, led, topicCount, wholeTopics };
}

/** Partitions with the same fault. Counts all of them, but keeps the names of only the first few. */
class Faulty {
  count = 0;
  readonly #names: string[] = [];

  add({ partition, topic }: Place): void {
    this.count++;
    if (this.#names.length < namedMax) this.#names.push(`${topic}-${partition}`);
  }

  toString(): string {
    const shown = this.#names.join(", ");
    return this.count <= namedMax ? shown : `${shown} and ${this.count - namedMax} more`;
  }
}

export function checkReplicas(places: Iterable<Place>, brokers: readonly BrokerPlace[] = []): Finding[] {
  const check = new ReplicaCheck(brokers);
  for (const place of places) check.take(place);
  return check.findings();
}

class ReplicaCheck {
  count = 0;
  readonly #offline = new Faulty();
  readonly #tooFew = new Faulty();
  readonly #lacking = new Faulty();
  readonly #moved = new Faulty();
  /** The topics that refuse writes with acks=all while one of their brokers is down. */
  readonly #withoutSpare = new Set<string>();
  readonly #spread: Spread;
  readonly #known: ReadonlySet<number>;
  /** Only for the kinds of which the cluster has several. */
  readonly #together: readonly { readonly kind: "hosts" | "racks"; readonly partitions: Faulty }[];

  constructor(brokers: readonly BrokerPlace[]) {
    const ids = brokers.map(({ nodeId }) => nodeId);
    this.#spread = new Spread(brokers);
    this.#known = new Set(ids);
    this.#together = (["hosts", "racks"] as const)
      .filter((kind) => this.#spread[kind](ids) > 1)
      .map((kind) => ({ kind, partitions: new Faulty() }));
  }

  take(place: Place): void {
    const { isr, leader, minIsr, replicas } = place;
    this.count++;
    // A leader never asks for more in-sync replicas than its partition has replicas.
    const neededCount = Math.min(minIsr, replicas.length);
    if (leader < 0) this.#offline.add(place);
    else if (isr.length < neededCount) this.#tooFew.add(place);
    else if (isr.length < replicas.length) this.#lacking.add(place);
    if (leader >= 0 && leader !== replicas[0]) this.#moved.add(place);
    if (this.#known.size > 1 && replicas.length <= minIsr) this.#withoutSpare.add(place.topic);
    if (replicas.length < 2 || !replicas.every((id) => this.#known.has(id))) return;
    for (const { kind, partitions } of this.#together) if (this.#spread[kind](replicas) === 1) partitions.add(place);
  }

  findings(): Finding[] {
    const together = this.#together
      .filter(({ partitions }) => partitions.count > 0)
      .map(({ kind, partitions }) =>
        problem(
          "placement",
          `${partitions.count} partitions have all replicas ${kind === "hosts" ? "on one host" : "in one rack"}, although there are others: ${partitions}`,
          "`blum cluster balance` shows the moves that put them apart",
        ),
      );
    return [...this.#availability(), ...together, ...this.#redundancy()];
  }

  #redundancy(): Finding[] {
    const topics = [...this.#withoutSpare].sort();
    const findings: Finding[] = [];
    for (let start = 0; start < topics.length; start += topicsPerFinding)
      findings.push(
        warning(
          "redundancy",
          `these topics cannot spare a broker, because they have no more replicas than min.insync.replicas: ${topics.slice(start, start + topicsPerFinding).join(", ")}`,
          `add replicas with \`blum cluster reassign TOPIC ${[...this.#known].join(",")} --replication-factor N\`, where N is above the topic's min.insync.replicas; if there are too few brokers for that, add one`,
        ),
      );
    return findings;
  }

  #availability(): Finding[] {
    const check = "replicas";
    const offline = this.#offline;
    const tooFew = this.#tooFew;
    const lacking = this.#lacking;
    const moved = this.#moved;
    const findings: Finding[] = [];
    if (offline.count > 0)
      findings.push(
        problem(
          check,
          `${offline.count} partitions have no leader: ${offline}`,
          "start the brokers that have them; `blum cluster elect` shows what each replica has. If those brokers are lost for good: `blum cluster elect TOPIC --unclean`, which loses the records that only they had",
        ),
      );
    if (tooFew.count > 0)
      findings.push(
        problem(
          check,
          `${tooFew.count} partitions have fewer in-sync replicas than min.insync.replicas and refuse writes with acks=all: ${tooFew}`,
          "start the missing brokers, or move the replicas: `blum cluster reassign`. If all brokers run, see whether `blum cluster scrub --status` lists lost offsets, which replicas cannot copy",
        ),
      );
    if (lacking.count > 0)
      findings.push(
        warning(
          check,
          `${lacking.count} partitions are under-replicated: ${lacking}`,
          "`blum cluster nodes` shows which brokers are missing replicas",
        ),
      );
    if (findings.length > 0) return findings;
    const whole = ok(check, `all replicas of ${this.count} partitions are in sync`);
    if (moved.count === 0) return [whole];
    return [
      whole,
      warning(
        "leaders",
        `${moved.count} partitions are not led by their preferred replica: ${moved}`,
        "`blum cluster elect` makes the preferred replicas leaders again; the controller also does so after some minutes",
      ),
    ];
  }
}

export async function checkTransactions(admin: Admin, { count, led }: SeenPartitions): Promise<Finding[]> {
  const check = "transactions";
  const hanging = await admin.findHangingTransactions(led);
  if (hanging.length === 0) {
    const left = count - led.length;
    return [
      ok(
        check,
        `no transaction hangs${left > 0 ? ` in the first ${led.length} partitions; ${left} were not checked` : ""}`,
      ),
    ];
  }
  return hanging.map(({ partition, producer, topic }) =>
    problem(
      check,
      `${topic}-${partition}: the transaction from offset ${producer.transactionStartOffset} on hangs; consumers with read_committed cannot read past it`,
      `\`blum kafka-transactions abort --topic ${topic} --partition ${partition} --start-offset ${producer.transactionStartOffset}\``,
    ),
  );
}
