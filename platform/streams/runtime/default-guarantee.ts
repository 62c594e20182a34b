// Decides the guarantee of an application that names none. It is exactly once, unless the application's own settings, its
// past or its cluster stand against that.
import type { Admin, Producer } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { alert } from "./alerts.ts";
import type { Commits } from "./commits.ts";
import type { OffsetCopies } from "./offset-copies.ts";
import type { KafkaStreamsOptions } from "./options.ts";
import type { TaskOutput } from "./task-output.ts";

/** With transactions, a record waits for a commit at each repartition topic, and so does every reader of the results. */
const commitIntervalMsMax = 30_000;

type GuaranteeSettings = Pick<
  KafkaStreamsOptions,
  "clients" | "commitIntervalMs" | "isolationLevel" | "productionErrorHandler" | "restoreOffsets"
>;

/** Returns the setting that would not work with transactions, as a clause. Null if there is none. */
export function settingAgainstTransactions(options: GuaranteeSettings): string | null {
  const { clients = {}, commitIntervalMs = 0, isolationLevel, productionErrorHandler, restoreOffsets } = options;
  const { consumer, globalConsumer, mainConsumer, producer = {}, restoreConsumer } = clients;
  const readers = [{ isolationLevel }, consumer, globalConsumer, mainConsumer, restoreConsumer];
  if (readers.some((reader) => reader?.isolationLevel === "read_uncommitted")) return "it reads uncommitted records";
  if (producer.acks === 0 || producer.acks === 1) return `its producer has acks=${producer.acks}`;
  if (producer.idempotent === false) return "its producer is not idempotent";
  const intervalMsMax = Math.min(commitIntervalMsMax, producer.transactionTimeoutMs ?? commitIntervalMsMax);
  if (commitIntervalMs > intervalMsMax) return `its commit interval is above ${intervalMsMax} ms`;
  if (productionErrorHandler !== undefined)
    return "it has a productionErrorHandler, and a transaction cannot skip a refused record";
  if (restoreOffsets === "never") return "it keeps no copy of its offsets, which would remember its guarantee";
  return null;
}

export interface DefaultCommitsOptions {
  readonly streams: KafkaStreamsOptions;
  readonly transactionalId: string;
  readonly admin: Pick<Admin, "listGroupOffsets" | "transactionObstacle">;
  readonly copies: OffsetCopies;
  readonly logger: Logger;
  readonly atLeastOnce: Commits;
  readonly newExactlyOnce: () => Commits;
}

/** Chooses a way to commit in the first call of `ready`, before any task exists, and then passes everything on to it. */
export class DefaultCommits implements Commits {
  readonly #options: DefaultCommitsOptions;
  #chosen: Commits;
  #hasChosen = false;

  constructor(options: DefaultCommitsOptions) {
    this.#options = options;
    this.#chosen = options.atLeastOnce;
  }

  get producer(): Producer {
    return this.#chosen.producer;
  }

  get output(): TaskOutput {
    return this.#chosen.output;
  }

  get copies(): OffsetCopies {
    return this.#chosen.copies;
  }

  get intervalMs(): number {
    return this.#chosen.intervalMs;
  }

  async ready(signal: AbortSignal): Promise<void> {
    if (!this.#hasChosen) await this.#choose(signal);
    return this.#chosen.ready(signal);
  }

  send(): void {
    this.#chosen.send();
  }

  commit(...commit: Parameters<Commits["commit"]>): Promise<void> {
    return this.#chosen.commit(...commit);
  }

  abandon(): void {
    this.#chosen.abandon();
  }

  rollBack(): Promise<void> {
    return this.#chosen.rollBack();
  }

  close(): Promise<void> {
    return this.#chosen.close();
  }

  async #choose(signal: AbortSignal): Promise<void> {
    const { atLeastOnce, logger, newExactlyOnce } = this.#options;
    const reason = await this.#obstacle(signal);
    signal.throwIfAborted();
    this.#hasChosen = true;
    if (reason === null) {
      this.#chosen = newExactlyOnce();
      return atLeastOnce.close();
    }
    logger.warn(
      alert,
      `results are written at least once, so a crash may repeat them, because ${reason}. Set processingGuarantee to "exactly_once_v2" to change that, or to "at_least_once" to accept it`,
    );
  }

  async #obstacle(signal: AbortSignal): Promise<string | null> {
    const { admin, copies, streams, transactionalId } = this.#options;
    const setting = settingAgainstTransactions(streams);
    if (setting !== null) return setting;
    // The offsets come first, because another instance may make its first commit in between.
    const offsets = await admin.listGroupOffsets(streams.applicationId, null, { signal });
    const stored = await copies.storedGuarantee(signal);
    if (stored === "unavailable") return "it may not keep copies of its offsets, which would remember its guarantee";
    // Java's applications and those of release 0.4 have no copies. Their tasks commit metadata, which a reset does not.
    const hasRunWithoutCopies = stored === null && offsets.some(({ metadata }) => Boolean(metadata));
    if (stored === "at_least_once" || hasRunWithoutCopies) return "the application has run that way before";
    return admin.transactionObstacle(transactionalId, { signal });
  }
}
