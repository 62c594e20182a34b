// What the endpoints of the REST proxy share: its clients, its limits, and its settings as numbers.
import { aclOperations } from "@blumfeld/client";
import { type Clock, housekeepingMs, type Logger, type Random, type Timers } from "@blumfeld/core/base";
import { registryConnectionFrom } from "@blumfeld/registry/client/from-settings";
import type { ServiceContext, User } from "@blumfeld/service";
import { restLimits } from "../base/limits.ts";
import type { restSettings } from "../base/settings.ts";
import { type ClientSettings, clientSettingsFrom } from "../clients/client-settings.ts";
import { Consumers } from "../clients/consumers.ts";
import { MemoryBudget } from "../clients/memory-budget.ts";
import { Producers } from "../clients/producers.ts";
import { RegistryAccess } from "../clients/registry-access.ts";
import { Instances } from "../consume/instances.ts";
import { PartEncoder } from "../produce/part-encoder.ts";
import { RateLimit } from "../produce/rate-limit.ts";
import type { ProducedCounters } from "../produce/record-stream.ts";
import { LongAnswers } from "./long-answers.ts";
import { RequestRates } from "./request-rates.ts";
import { UserSchemas } from "./user-schemas.ts";

export type RestContext = ServiceContext<typeof restSettings>;

/** A stream renews its metadata this often, and searches it as often. So it finds new partitions within 30 s. */
const partitionCheckMsMax = 15_000;

export class RestProxy {
  readonly clusterId: string;
  readonly ports: { readonly clock: Clock; readonly timers: Timers; readonly logger: Logger };
  readonly producers: Producers;
  readonly consumers: Consumers;
  readonly instances: Instances;
  readonly schemas: UserSchemas;
  readonly rights: RestContext["rights"];
  readonly longAnswers: LongAnswers;
  /** The memory for all produce streams together. */
  readonly streamBudget = new MemoryBudget(restLimits.streamedBytesAllMax);
  readonly rateLimit: RateLimit | null;
  readonly counted: ProducedCounters;
  readonly rates: RequestRates;
  readonly streamMsMax: number;
  readonly batchEntriesMax: number;
  readonly instanceMsMax: number;
  /** How often a stream of records looks for new partitions of its topic. */
  readonly partitionCheckMs: number;
  readonly readMsMax: number;
  readonly readBytesMax: number;
  readonly readBytesMin: number;
  /** Whether consumer instances commit offsets automatically, unless their creators say otherwise. */
  readonly isAutoCommitted: boolean;
  readonly #id: string;
  readonly #random: Random;

  constructor({ clock, logger, meter, owners, random, rights, settings, timers }: RestContext, clusterId: string) {
    const clients: ClientSettings = clientSettingsFrom(settings.unknown);
    this.clusterId = clusterId;
    this.ports = { clock, timers, logger };
    this.rights = rights;
    this.producers = new Producers({ ...this.ports, options: clients.producer });
    this.consumers = new Consumers(clients.consumer, rights, settings.get("blumfeld.budget.consumers"));
    this.instanceMsMax = settings.get("consumer.instance.timeout.ms");
    this.instances = new Instances({
      timers,
      rights,
      idleMsMax: this.instanceMsMax,
      areLoginsRenewed: settings.get("authentication.method") === "BEARER",
    });
    const login = "schema.registry.basic.auth.user.info";
    const connection = registryConnectionFrom(settings, { [login]: settings.get(login) });
    const areFormatsChecked = settings.get("blumfeld.json.schema.check.formats");
    this.schemas = new UserSchemas({
      registry: new RegistryAccess(connection, clusterId, owners),
      clock,
      argumentsFor: (client) => [client, clock, settings.isGiven("schema.registry.url"), areFormatsChecked],
      requireWrite: (user, topic, subject) => this.mayWrite(user, topic)(subject),
    });
    this.longAnswers = new LongAnswers(timers, rights);
    this.rateLimit = rateLimitFrom(settings, clock);
    this.batchEntriesMax = settings.get("api.v3.produce.batch.maximum.entries");
    this.streamMsMax = settings.get("streaming.connection.max.duration.ms");
    this.partitionCheckMs = Math.min(
      partitionCheckMsMax,
      clients.consumer.metadataAgeMsMax ?? housekeepingMs(this.ports.timers, partitionCheckMsMax),
    );
    this.readMsMax = settings.get("consumer.request.timeout.ms");
    this.readBytesMax = settings.get("consumer.request.max.bytes");
    this.readBytesMin = settings.get("fetch.min.bytes");
    this.isAutoCommitted = clients.consumer.autoCommit ?? true;
    this.#id = settings.get("id") ?? "";
    this.#random = random;
    this.rates = new RequestRates(clock, meter);
    this.counted = {
      stored: meter.counter(
        "blumfeld_rest_records_stored_total",
        "Records that clients of the REST proxy have produced.",
      ),
      refused: meter.counter("blumfeld_rest_records_refused_total", "Records of such clients that were refused."),
    };
    meter.gauge(
      "blumfeld_rest_consumer_instances",
      "Consumer instances of the REST proxy.",
      () => this.instances.count,
    );
    meter.gauge(
      "blumfeld_rest_streams",
      "Produce streams and streams of records that are open.",
      () => this.longAnswers.count,
    );
  }

  newInstanceName(): string {
    const id = this.#random
      .bytes(16)
      .toString("hex")
      .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
    return this.#id === "" ? `rest-consumer-${id}` : `rest-consumer-${this.#id}-${id}`;
  }

  encoderFor(user: User, topic: string): PartEncoder {
    const { schemas } = this;
    return new PartEncoder({
      topic,
      // A stream outlasts the user's store.
      get schemas() {
        return schemas.of(user);
      },
      mayWrite: this.mayWrite(user, topic),
    });
  }

  /**
   * Returns a function that rejects if the user may not use or register a schema of a subject, because the user may not
   * write to the topic. A registry that does not know the cluster's users cannot check that.
   */
  mayWrite(user: User, topic: string): (subject: string) => Promise<void> {
    return async (subject) => {
      if (user.name === null) return;
      // A request may name the subject of another topic. The user then needs the permission to write to that topic.
      const owner = /^(?::\.[^:]*:)?([\w.-]+)-(?:key|value)$/.exec(subject)?.[1] ?? topic;
      for (const found of await (await user.admin()).describeTopics([...new Set([topic, owner])])) {
        const { authorizedOperations: bits, error, name } = found;
        // A missing topic is no reason to refuse: Kafka creates the topic with its first record, if the user may do that.
        if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") continue;
        // If the user may not even see the topic, Kafka returns an error instead of the operations that the user may do on it.
        if (error !== null && error.code !== "TOPIC_AUTHORIZATION_FAILED") throw error;
        if (error !== null || (bits !== null && ((bits >> aclOperations.write) & 1) === 0))
          throw this.rights.refusal(user, { operation: "write", type: "topic", name });
      }
    };
  }

  async close(): Promise<void> {
    await this.instances.close();
    await this.producers.close();
  }
}

function rateLimitFrom(settings: RestContext["settings"], clock: Clock): RateLimit | null {
  if (!settings.get("api.v3.produce.rate.limit.enabled")) return null;
  const least = (kind: "requests" | "bytes"): number =>
    Math.min(
      settings.get(`api.v3.produce.rate.limit.max.${kind}.per.sec`),
      settings.get(`api.v3.produce.rate.limit.max.${kind}.global.per.sec`),
    );
  return new RateLimit({ recordsPerSecond: least("requests"), bytesPerSecond: least("bytes") }, clock);
}
