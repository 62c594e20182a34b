// Prepares a share group before its member fetches: stores the start and the isolation level, which Kafka knows only as
// settings of the group, and says how many records a new group passes over.
import { sum } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import { Admin } from "../admin/admin.ts";
import { clientError, KafkaError } from "../base/errors.ts";
import { passedOverWarning } from "../base/passed-over.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { ClientOptions } from "../connection/options.ts";
import { isolationSetting, type ResolvedShareOptions, startSetting } from "./options.ts";

/** What happens to a record that a member releases or rejects. */
export interface DeliveryLimits {
  readonly deliveryCountMax: number;
  readonly hasDeadLetters: boolean;
}

const groupResourceType = 32;
/** A warning must not keep a member from its records for long. */
const briefly = { timeoutMs: 5000 };
const spreadPauseMs = 20;
const unspreadWarning =
  "a broker does not have these settings of the share group yet, so its partitions may start elsewhere or deliver aborted records";

export class GroupSetup {
  /** Until the group's settings or a response say more, any release may be the one that loses the record. */
  limits: DeliveryLimits = { deliveryCountMax: 0, hasDeadLetters: false };
  readonly #client: ClientOptions;
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedShareOptions;
  readonly #preparedTopics = new Set<string>();
  #preparedFor: "nothing" | "loop" | "run" = "nothing";
  /** The settings that the group has itself. Null if this user may not read them. */
  #own: Map<string, string> | null = null;

  constructor(client: ClientOptions, cluster: ClusterClient, options: ResolvedShareOptions) {
    this.#client = client;
    this.#cluster = cluster;
    this.#options = options;
  }

  isPrepared(topics: readonly string[], isRun: boolean): boolean {
    return this.#hasSettings(isRun) && topics.every((topic) => this.#preparedTopics.has(topic));
  }

  /** Rejects if an option cannot be stored. */
  async prepare(topics: readonly string[], isRun: boolean, signal: AbortSignal): Promise<void> {
    const admin = new Admin(this.#client);
    try {
      await this.#prepareWith(admin, topics, isRun, signal);
    } finally {
      await admin.close();
    }
  }

  async #prepareWith(admin: Admin, topics: readonly string[], isRun: boolean, signal: AbortSignal): Promise<void> {
    if (!this.#hasSettings(isRun)) {
      await this.#storeSettings(admin, isRun, signal);
      this.#preparedFor = isRun ? "run" : "loop";
    }
    const added = topics.filter((topic) => !this.#preparedTopics.has(topic));
    const hasChosen = this.#options.groupSettings.has(startSetting) || this.#own?.has(startSetting) === true;
    if (!hasChosen && added.length > 0)
      await this.#warnOfPassedOver(admin, added, signal).catch((error: unknown) => {
        if (!(error instanceof KafkaError)) throw error;
        const fields = { groupId: this.#options.groupId, error: error.message };
        this.#cluster.context.logger.info(fields, "it is unknown whether the share group passes over records");
      });
    for (const topic of added) this.#preparedTopics.add(topic);
  }

  #hasSettings(isRun: boolean): boolean {
    return this.#preparedFor === "run" || (this.#preparedFor === "loop" && !isRun);
  }

  async #storeSettings(admin: Admin, isRun: boolean, signal: AbortSignal): Promise<void> {
    const { groupId, groupSettings } = this.#options;
    const group = { type: "group", name: groupId } as const;
    const { entries, error: unread } = (await admin.describeConfigs([group], { signal }))[0]!;
    const ownEntries = entries.filter(({ source }) => source === "group");
    this.#own = unread === null ? new Map(ownEntries.map(({ name, value }) => [name, value ?? ""])) : null;
    const limit = entries.find(({ name }) => name === "share.delivery.count.limit")?.value;
    const hasDeadLetters = Boolean(this.#own?.get("errors.deadletterqueue.topic.name"));
    if (limit != null) this.limits = { deliveryCountMax: Number(limit), hasDeadLetters };
    const wanted = new Map([...groupSettings].filter(([name, value]) => this.#own?.get(name) !== value));
    const [asked] = wanted;
    const lacksIsolation = isRun && !groupSettings.has(isolationSetting) && !this.#own?.has(isolationSetting);
    if (lacksIsolation && unread === null) wanted.set(isolationSetting, "read_committed");
    const changes = [...wanted].map(([name, value]) => ({ name, value, operation: "set" as const }));
    const [altered] = changes.length === 0 ? [] : await admin.alterConfigs([{ ...group, changes }], { signal });
    const refusal = altered?.error ?? null;
    if (refusal !== null && asked !== undefined)
      throw clientError(
        "CLIENT_INVALID_OPTION",
        `the options need ${asked.join("=")} in the settings of the share group ${groupId}, which could not be stored: ${refusal.message}. Give this user the permission AlterConfigs on the group, or let an administrator store the setting, and omit the option`,
        refusal,
      );
    // Settings that are there already may have been stored a moment ago, by a member that starts at the same time.
    const found = [...(this.#own ?? [])].filter(([name]) => name === startSetting || name === isolationSetting);
    const needed = new Map([...found, ...(refusal === null ? wanted : [])]);
    if (needed.size > 0) await this.#untilSpread(admin, needed, signal);
    const reason = lacksIsolation ? (unread ?? refusal) : null;
    if (reason !== null)
      this.#cluster.context.programLogger.warn(
        { groupId, reason: reason.message },
        `the share group ${groupId} may get the records of aborted transactions, unless it has ${isolationSetting}=read_committed. This user needs the permission DescribeConfigs on the group to check that, and AlterConfigs to store it`,
      );
  }

  /** A leader that has not learnt the settings yet would choose the wrong start, and for good. */
  async #untilSpread(admin: Admin, wanted: ReadonlyMap<string, string>, signal: AbortSignal): Promise<void> {
    const { clock, deadlines, programLogger } = this.#cluster.context;
    const resourceName = this.#options.groupId;
    const resources = [{ resourceType: groupResourceType, resourceName, configurationKeys: [...wanted.keys()] }];
    const endMs = clock.monotonicMs() + briefly.timeoutMs;
    const hasLearnt = async (nodeId: number): Promise<boolean> => {
      const { results } = await admin.request(
        { nodeId },
        ApiKey.DescribeConfigs,
        { resources },
        { ...briefly, signal },
      );
      return results.flatMap(({ configs }) => configs).every(({ name, value }) => wanted.get(name) === value);
    };
    const { nodes } = await admin.describeCluster({ signal });
    // A broker that does not respond reads the settings before it leads a partition again.
    await Promise.allSettled(
      nodes.map(async ({ nodeId }) => {
        while (!(await hasLearnt(nodeId))) {
          if (clock.monotonicMs() >= endMs)
            return programLogger.warn(
              { groupId: resourceName, nodeId, ...Object.fromEntries(wanted) },
              unspreadWarning,
            );
          await deadlines.sleep(spreadPauseMs, signal);
        }
      }),
    );
  }

  async #warnOfPassedOver(admin: Admin, topics: readonly string[], signal: AbortSignal): Promise<void> {
    const { groupId } = this.#options;
    const options = { ...briefly, signal };
    const offsets = await admin.describeShareGroupOffsets(groupId, null, options);
    const begun = new Set(offsets.filter(({ startOffset }) => startOffset >= 0).map(({ topic }) => topic));
    for (const topic of topics.filter((name) => !begun.has(name))) {
      const { partitions } = (await admin.describeTopics([topic], options))[0]!;
      const totalOf = async (spec: "earliest" | "latest"): Promise<number> => {
        const places = partitions.map(({ partition }) => ({ topic, partition, spec }));
        return sum(await admin.listOffsets(places, options), ({ offset }) => Math.max(0, offset));
      };
      const start = await totalOf("earliest");
      const count = (await totalOf("latest")) - start;
      if (count <= 0) continue;
      const doubt = this.#own === null ? ` Ignore this if the group has the setting ${startSetting}.` : "";
      this.#cluster.context.programLogger.warn(
        { groupId, topic, count },
        passedOverWarning(groupId, topic, count, "share-group") + doubt,
      );
    }
  }
}
