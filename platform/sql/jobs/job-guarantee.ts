// Decides whether a job writes the Kafka tables that name no guarantee in transactions, and says which guarantee results.
import { atLeastOnce, exactlyOnce, type Guarantee } from "@blumfeld/core/freshness";
import type { ConnectedTable, ConnectorHost, DefaultTransaction } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import type { KafkaTableOptions } from "../connectors/kafka/kafka-options.ts";
import {
  clusterObstacle,
  newTransactionKey,
  optionAgainstTransaction,
} from "../connectors/kafka/transaction-obstacle.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { JobSecrets } from "./job-secrets.ts";
import type { JobStore } from "./job-store.ts";
import type { NewJob } from "./new-job.ts";
import { inspectingHost } from "./runnable-plan.ts";

/** Readers of committed records see nothing between two checkpoints. */
const checkpointIntervalMsMax = 30_000;
const change =
  "To change that, stop it with a savepoint, and start it from there with 'sink.delivery-guarantee' = 'exactly-once'.";

const connectorOf = ({ table }: ConnectedTable): string => table.options.get("connector") ?? "";

/** Whether each checkpoint makes files, so that frequent ones would leave many small files. */
export const makesFiles = (table: ConnectedTable): boolean => /^(filesystem|iceberg)$/.test(connectorOf(table));

/** Whether a row that comes again after a crash leaves the table as it was. */
const ignoresRepeats = (table: ConnectedTable): boolean =>
  makesFiles(table) ||
  connectorOf(table) === "blackhole" ||
  (table.primaryKey.length > 0 && connectorOf(table) !== "print");

/** Such a table has the aborted records of an earlier step beside their repeats. */
function readsUncommitted(table: ConnectedTable, isDefault: boolean): boolean {
  const level = table.table.options.get("properties.isolation.level")?.trim().toLowerCase();
  return connectorOf(table).endsWith("kafka") && (level === undefined ? isDefault : level === "read_uncommitted");
}

export interface GuaranteeOptions {
  readonly id: string;
  readonly connectors: Connectors;
  /** Whether this process knows that another job has ended. */
  readonly hasEnded?: ((jobId: string) => boolean) | undefined;
}

export class JobGuarantee {
  /** Null if the Kafka tables without a guarantee are written without transactions. */
  defaultTransaction: DefaultTransaction | null = null;
  /** Undefined before the first run, and for a data stream. */
  guarantee: Guarantee | undefined;
  readonly #jobId: string;
  readonly #host: ConnectorHost;
  readonly #secrets: JobSecrets;
  readonly #connectors: Connectors;
  readonly #hasEnded: (jobId: string) => boolean;

  constructor({ connectors, hasEnded = () => false, id }: GuaranteeOptions, host: ConnectorHost, secrets: JobSecrets) {
    this.#connectors = connectors;
    this.#hasEnded = hasEnded;
    this.#jobId = id;
    this.#host = host;
    this.#secrets = secrets;
  }

  /** Call this before each run, when the job has its state and its login. */
  async choose(job: Omit<NewJob, "results">, store: JobStore, signal: AbortSignal): Promise<void> {
    // Without stored checkpoints, no successor would continue after a crash, or end the open transaction.
    const isLasting = Boolean(job.script) && (!store.isTemporary || store.mirrored !== undefined);
    if (!isLasting || job.settings.isBatch === true) {
      this.guarantee = atLeastOnce();
      return;
    }
    const { sinks: planned, sources } = job.plan.createJob(inspectingHost);
    // The sinks of a data stream have no connector, and only their program knows their guarantee.
    if (planned.some(({ open }) => open !== undefined)) return;
    const sinks = planned.map(({ table }) => table);
    const optionsOf = (table: ConnectedTable) => this.#connectors.of(table).kafkaOptions?.(this.#secrets.note(table));
    const kafkaTables = sinks.flatMap((table) => (table && optionsOf(table)) ?? []);
    const shared = kafkaTables.filter(({ delivery }) => delivery === null || delivery === "exactly-once");
    const hasDefault = shared.some(({ delivery }) => delivery === null);
    const checkpoints = new Checkpoints(store.state);
    const obstacle = hasDefault ? await this.#obstacle(job, checkpoints, shared, signal) : null;
    const key = checkpoints.transactionCheck?.key ?? this.#jobId;
    const isAskedFor = shared.some(({ delivery }) => delivery !== null);
    this.defaultTransaction = hasDefault && obstacle === null ? { key, isAskedFor } : null;
    const readsAborted = sources.some(({ table }) => readsUncommitted(table, checkpoints.hasOldDefaults));
    const othersIgnoreRepeats = sinks.every(
      (table) => table !== null && (optionsOf(table) !== undefined || ignoresRepeats(table)),
    );
    if (obstacle !== null) this.guarantee = atLeastOnce(`It is at least once, because ${obstacle}. ${change}`);
    else if (readsAborted || !othersIgnoreRepeats || shared.length < kafkaTables.length) this.guarantee = atLeastOnce();
    else this.guarantee = exactlyOnce;
  }

  async #obstacle(
    { settings }: Omit<NewJob, "results">,
    checkpoints: Checkpoints,
    tables: readonly KafkaTableOptions[],
    signal: AbortSignal,
  ): Promise<string | null> {
    if (!checkpoints.hasDefaultsOf("0.6")) return "it was started before exactly-once became the default";
    if (settings.checkpointIntervalMs === 0) return "it takes no checkpoints";
    if (settings.checkpointIntervalMs > checkpointIntervalMsMax)
      return `its checkpoint interval is above ${checkpointIntervalMsMax / 1000} s, and its results would wait that long`;
    const option = optionAgainstTransaction(tables);
    // The transaction has the id of the first table. One that asks for it fails without the permissions.
    if (option !== null || tables[0]!.delivery !== null) return option;
    // The response is kept, because a job must not give up its transaction while one may be open.
    const stored = checkpoints.transactionCheck;
    if (stored?.jobId === this.#jobId) return stored.obstacle;
    // Jobs that resume by their name have the same id in two programs, and must not fence each other.
    const key = newTransactionKey(this.#jobId, this.#host.random());
    const obstacle = await clusterObstacle(tables[0]!, { key, hasEnded: this.#hasEnded }, this.#host, signal);
    checkpoints.transactionCheck = { jobId: this.#jobId, key, obstacle };
    await checkpoints.flush();
    return obstacle;
  }
}
