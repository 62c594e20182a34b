// Makes the Streams application of a query, with the server's settings and memory.
import type { ConsumerInterceptor, PartitionOffset, PositionGap } from "@blumfeld/client";
import type { Guarantee } from "@blumfeld/core/freshness";
import type { User } from "@blumfeld/service";
import { KafkaStreams, type KafkaStreamsOptions, StreamsMemory, type Topology } from "@blumfeld/streams";
import type { Properties, QuerySettings } from "../../base/query-settings.ts";
import type { PersistentQuery } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import type { QueryRun, TopicLimits } from "../../plan/index.ts";
import { streamsOptionsOf, type Tuning } from "../base/streams-settings.ts";
import type { ServerParts } from "./parts.ts";
import { guaranteeOf } from "./query-guarantee.ts";
import type { QueryReport } from "./query-report.ts";

export interface ApplicationOptions {
  readonly kind: "persistent" | "transient";
  readonly applicationId: string;
  readonly folder: string;
  readonly user: User;
  readonly settings: QuerySettings;
  readonly sources: readonly Source[];
  readonly startOffsets: readonly PartitionOffset[] | undefined;
  /** Whether it skips aborted records if no setting decides that. Default: true. */
  readonly readsCommitted?: boolean;
  readonly guarantee?: Guarantee;
  readonly report: QueryReport;
  readonly onGap: (gap: PositionGap) => Promise<void>;
  readonly limits?: TopicLimits;
  /** Options of Streams that a persistent query has. A push query fails at every record that it cannot process. */
  readonly own?: Partial<KafkaStreamsOptions>;
  readonly interceptors?: readonly ConsumerInterceptor[];
  topology(run: QueryRun): Topology;
}

/** How long the last commit of a query may take. */
export const closeMsMax = 10_000;

const sessionTimeoutMs = 15_000;
/** With commits only every 2 seconds, a result would take 4 to pass a repartition topic. */
const earlyCommitMs = 250;

/**
 * The classic protocol works with every cluster, takes over the groups of ksqlDB, and allows a changed topology. The
 * long waits keep idle queries cheap, and delay no record.
 */
const defaults: Tuning = {
  groupProtocol: "classic",
  commitIntervalMs: 2000,
  cacheBytesMax: 10_000_000,
  sessionTimeoutMs,
  idleSleepMsMax: 10_000,
};
export const fetchWaitMsMax = 10_000;

export class Applications {
  readonly #parts: Omit<ServerParts, "applications">;
  readonly #serverProperties: Properties;
  readonly #memory: Readonly<Record<ApplicationOptions["kind"], StreamsMemory>>;

  constructor(parts: Omit<ServerParts, "applications">, own: Properties) {
    this.#parts = parts;
    this.#serverProperties = own;
    const memoryOf = (kind: ApplicationOptions["kind"]) => {
      const bytes = parts.context.settings.get(`ksql.query.${kind}.max.bytes.buffering.total`);
      return new StreamsMemory(bytes < 0 ? {} : { cacheBytesMax: bytes });
    };
    this.#memory = { persistent: memoryOf("persistent"), transient: memoryOf("transient") };
  }

  guaranteeOf(query: PersistentQuery, { unknown }: QuerySettings): Guarantee {
    return guaranteeOf(query, streamsOptionsOf(this.#serverProperties, Object.fromEntries(unknown)));
  }

  /** Returns the options of Streams for a query: the defaults, overridden by the server's settings and then its own. */
  tuningOf({ unknown }: QuerySettings, readsCommitted = true): Tuning {
    const tuning = streamsOptionsOf(this.#serverProperties, Object.fromEntries(unknown));
    const isExactlyOnce = tuning.processingGuarantee === "exactly_once_v2";
    // A member sends at least three heartbeats in a session's time, so that one that is lost does not end the session.
    const heartbeatIntervalMs = Math.min(5000, Math.floor((tuning.sessionTimeoutMs ?? sessionTimeoutMs) / 3));
    const usualLevel = readsCommitted ? "read_committed" : "read_uncommitted";
    const isolationLevel = isExactlyOnce ? "read_committed" : (tuning.isolationLevel ?? usualLevel);
    const early = tuning.commitIntervalMs === undefined && { earlyCommitMs };
    return { ...defaults, ...early, heartbeatIntervalMs, ...tuning, isolationLevel };
  }

  /**
   * Makes the application of a persistent query or, with the kind "transient", of a push query. It is not started yet.
   * The options of Streams come in layers, of which a later one wins: the login of `options.user`, the tuning from the
   * settings, what the server decides, and the caller's overrides (`options.own`).
   */
  async create(options: ApplicationOptions): Promise<KafkaStreams> {
    const { applicationId, kind, report, settings, sources, startOffsets, user } = options;
    const { clientId, context, serviceClients, stateFolder } = this.#parts;
    const registry = serviceClients.registryOf(user);
    const tuning = this.tuningOf(settings, options.readsCommitted);
    const { clients = {} } = tuning;
    // Fetches wait long by default, which keeps idle queries cheap. That is not done if the user has set the wait, or a
    // minimum size of a fetch, with which a long wait would delay records.
    const hasOwnWait = clients.consumer?.fetchWaitMsMax !== undefined || (clients.consumer?.fetchBytesMin ?? 1) > 1;
    const { interceptors } = options;
    const mainConsumer = { ...(!hasOwnWait && { fetchWaitMsMax }), ...clients.mainConsumer, interceptors };
    return new KafkaStreams(options.topology(report.runWith(registry, options.limits)), {
      ...(await user.clientOptions()),
      ...tuning,
      resultAheadMsMax: options.limits?.aheadMsMax,
      // A push query never uses transactions: its rows go to the client at once, and an abort could not take them back.
      processingGuarantee: options.guarantee?.level === "exactly-once" ? "exactly_once_v2" : "at_least_once",
      ...(kind === "transient" && { standbyReplicas: undefined }),
      // A store is always restored from committed records only. A rebuild runs with exactly-once, so a query's
      // changelogs may have aborted records even if it no longer uses transactions.
      clients: {
        ...clients,
        mainConsumer,
        restoreConsumer: { ...clients.restoreConsumer, isolationLevel: "read_committed" },
      },
      applicationId,
      clientId,
      instanceName: clientId,
      startOffsets,
      restoreOffsets: kind === "persistent" ? undefined : "never",
      stateDirectory: stateFolder.pathOf(options.folder),
      memory: this.#memory[kind],
      logger: context.logger.child({ application: applicationId }),
      deserializationErrorHandler: report.unreadableHandler(sources, settings, registry),
      // The server restarts a query after an outage, and the query's status shows the error meanwhile.
      outageMsMax: 0,
      lostInputHandler: options.onGap,
      productionErrorHandler: ({ error }) => {
        report.logUnwritten(error);
        return "fail";
      },
      ...options.own,
    });
  }
}

/** Starts an application. Rejects with the error that stops it, and resolves as soon as it begins to close. */
export function runToEnd(application: KafkaStreams): Promise<void> {
  return new Promise((resolve, reject) => {
    application.onStateChange((state) => {
      if (state === "error") reject(application.failure);
      else if (state === "stopping" || state === "closed") resolve();
    });
    application.start().catch(reject);
  });
}
