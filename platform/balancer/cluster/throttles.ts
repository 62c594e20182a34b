// Sets and removes the balancer's replication throttles (KIP-73), and leaves an operator's alone.
//
// The balancer's values carry a mark, so any instance can tell them apart without knowing who set them or when: a rate
// ends in `rateMark`, and each partition that the balancer adds to a topic's list gets an entry with an impossible
// broker id.
import { type Admin, type ConfigAlteration, type ConfigChange, type ConfigEntry, KafkaError } from "@blumfeld/client";
import { addedBy, type Move, targetsOf } from "@blumfeld/core/balance";
import { groupByTopic } from "@blumfeld/core/base";
import { brokerCall } from "./reassignments.ts";

const rateMark = 74_747;
const rateStep = 100_000;
const markBroker = 2_147_483_647;
const topicsPerRequestMax = 1_000;

const rateSettings = {
  sent: "leader.replication.throttled.rate",
  received: "follower.replication.throttled.rate",
  within: "replica.alter.log.dirs.io.max.bytes.per.second",
} as const;
const leaderList = "leader.replication.throttled.replicas";
const followerList = "follower.replication.throttled.replicas";

export interface ThrottledMove extends Move {
  readonly bytesInPerSecond: number;
}

export interface WantedThrottles {
  readonly moves: readonly ThrottledMove[];
  /** For each broker, on top of what producers write to its moving partitions. */
  readonly bytesPerSecond: number;
  /** Where to look for throttles that no move needs any more. */
  readonly brokerIds: Iterable<number>;
  readonly topics: Iterable<string>;
}

export class Throttles {
  readonly #admin: Admin;

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  /**
   * Makes the balancer's throttles those that the moves need. Returns the brokers that have not responded. It first
   * updates the topics' lists of throttled replicas, and then the brokers' rates.
   */
  async apply(wanted: WantedThrottles, signal?: AbortSignal): Promise<number[]> {
    const moves = groupByTopic(wanted.moves.filter((move) => addedBy(move).length > 0));
    const topics = [...new Set([...wanted.topics, ...moves.keys()])];
    for (let at = 0; at < topics.length; at += topicsPerRequestMax) {
      const resources = topics.slice(at, at + topicsPerRequestMax).map((name) => ({ type: "topic" as const, name }));
      await this.#reconcile(resources, [leaderList, followerList], signal, (topic, setting, entry) =>
        listChange(setting, entry?.value ?? "", moves.get(topic) ?? []),
      );
    }
    const unresponsive: number[] = [];
    const reconcileRates = async (id: number): Promise<void> => {
      const rates = ratesOf(id, wanted);
      try {
        await this.#reconcile(
          [{ type: "broker", name: String(id) }],
          Object.values(rateSettings),
          signal,
          (_, setting, entry) => rateChange(setting, entry, rates.get(setting)),
        );
      } catch (error) {
        if (!(error instanceof KafkaError) || error.code.endsWith("AUTHORIZATION_FAILED")) throw error;
        unresponsive.push(id);
      }
    };
    await Promise.all([...wanted.brokerIds].map(reconcileRates));
    return unresponsive;
  }

  /**
   * Reads the settings `keys` of the resources, and sends the changes that `changeOf` asks for. `changeOf` gets no
   * entry for a setting that has its default. A topic that was deleted meanwhile is skipped.
   */
  async #reconcile(
    resources: readonly Omit<ConfigAlteration, "changes">[],
    keys: readonly string[],
    signal: AbortSignal | undefined,
    changeOf: (resource: string, setting: string, entry: ConfigEntry | undefined) => ConfigChange | null,
  ): Promise<void> {
    const described = await this.#admin.describeConfigs(resources, { ...brokerCall, keys });
    const alterations = described
      .filter(({ error }) => error === null)
      .map(({ entries, name, type }) => {
        const explicit = entries.filter(({ source }) => source !== "default");
        const changes = keys.flatMap((key) => {
          const entry = explicit.find((one) => one.name === key);
          return changeOf(name, key, entry) ?? [];
        });
        return { type, name, changes };
      })
      .filter(({ changes }) => changes.length > 0);
    const altered = await this.#admin.alterConfigs(alterations, { ...brokerCall, signal });
    const failed = [...described, ...altered].find(
      ({ error }) => error !== null && error.code !== "UNKNOWN_TOPIC_OR_PARTITION",
    );
    if (failed !== undefined) throw failed.error;
  }
}

/**
 * The throttle rates that a broker needs, by setting. What producers write to its moving partitions is added, because a
 * move at a lower rate would never end. A leader sends these bytes once for each follower.
 */
function ratesOf(id: number, { bytesPerSecond, moves }: WantedThrottles): Map<string, number> {
  const rates = new Map<string, number>();
  const add = (setting: string, bytes: number) => rates.set(setting, (rates.get(setting) ?? bytesPerSecond) + bytes);
  for (const move of moves) {
    const { bytesInPerSecond, from } = move;
    const added = addedBy(move);
    if (from.includes(id) && added.length > 0)
      add(rateSettings.sent, bytesInPerSecond * (from.length - 1 + added.length));
    if (targetsOf(move).includes(id))
      add(added.includes(id) ? rateSettings.received : rateSettings.within, bytesInPerSecond);
  }
  return rates;
}

/**
 * The change that gives a rate its wanted value with the balancer's mark, or deletes it if none is wanted. Null if the
 * rate is right already, or if an operator has set it.
 */
function rateChange(name: string, entry: ConfigEntry | undefined, wanted: number | undefined): ConfigChange | null {
  // The balancer replaces the last five digits of its rates by `rateMark`, so 10485760 becomes 10474747. Any other rate
  // is an operator's.
  const isOwn = entry?.source === "dynamic-broker" && Number(entry.value) % rateStep === rateMark;
  if (entry !== undefined && !isOwn) return null;
  if (wanted === undefined) return isOwn ? { name, operation: "delete" } : null;
  const value = String(Math.floor(wanted / rateStep) * rateStep + rateMark);
  return value === entry?.value ? null : { name, operation: "set", value };
}

/**
 * The change that makes a topic's list of throttled replicas name those of the moves. `text` is the present list, whose
 * entries are `PARTITION:BROKER`. An operator's entries stay, and their partitions get no others. Null if nothing
 * changes.
 */
function listChange(name: string, text: string, moves: readonly Move[]): ConfigChange | null {
  const present = new Set(text.split(/[\s,]+/).filter((entry) => entry !== ""));
  if (present.has("*")) return null;
  const partitionOf = (entry: string): number => Number.parseInt(entry, 10);
  // The balancer adds an entry for the impossible broker `markBroker` to each of its partitions. The entries of a
  // partition without that mark are an operator's.
  const operatorEntries = [...present].filter((entry) => !present.has(`${partitionOf(entry)}:${markBroker}`));
  // The leader's list names the old replicas, any of which may send, and the follower's list names the new ones.
  const balancerEntries = moves
    .filter(({ partition }) => !operatorEntries.some((entry) => partitionOf(entry) === partition))
    .flatMap((move) =>
      [...(name === leaderList ? move.from : addedBy(move)), markBroker].map((id) => `${move.partition}:${id}`),
    );
  const wanted = [...operatorEntries, ...balancerEntries];
  if (wanted.length === present.size && wanted.every((entry) => present.has(entry))) return null;
  return wanted.length === 0 ? { name, operation: "delete" } : { name, operation: "set", value: wanted.join() };
}
