// The life of a connector on the one worker that has it: started while its target is STARTED, closed while it is PAUSED or STOPPED, and started again after a
// failure. Changes happen one after another, in the order of the calls.

import { type Clock, type Logger, OneAtATime, sleep, type Timers } from "@blumfeld/core/base";
import type { Owner } from "@blumfeld/service";
import type {
  Config,
  ConnectorContext,
  SinkConnector,
  SourceConnector,
  StartedConnector,
} from "../../api/connector.ts";
import {
  actingAs,
  checkPlaces,
  connectorOf,
  readSettings,
  restartLimits,
  type WorkerParts,
} from "../base/worker-parts.ts";
import { withPlaceholders } from "../config/resolved-config.ts";
import { Secrets } from "../config/secrets.ts";
import { Restarts } from "../errors/restarts.ts";
import type { ConnectorState, RuntimeListener, TargetState } from "../runtime.ts";

export interface ManagedConnectorOptions {
  readonly name: string;
  /** The connector's configuration as the user wrote it: its placeholders are not replaced. */
  readonly config: Config;
  readonly owner: Owner | null;
  readonly parts: Pick<WorkerParts, "worker" | "plugins" | "connectorRights" | "watchCertificates">;
  readonly listener: RuntimeListener;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly timers: Timers;
}

interface Started {
  readonly connector: StartedConnector;
  readonly plugin: SourceConnector | SinkConnector;
  readonly config: Config;
  readonly secrets: Secrets;
  readonly beganMs: number;
  readonly endWatch: (() => void) | undefined;
  readonly endCertificateWatch: (() => void) | undefined;
}

export class ManagedConnector {
  readonly #options: ManagedConnectorOptions;
  readonly #changes = new OneAtATime();
  #target: TargetState = "STOPPED";
  #started: Started | null = null;
  #restarts: Restarts | null = null;
  #isClosed = false;
  /** A connector that has failed is started again after a pause. Abort this to cancel that start. */
  #waiting = new AbortController();

  constructor(options: ManagedConnectorOptions) {
    this.#options = options;
  }

  setTarget(target: TargetState): Promise<void> {
    this.#waiting.abort();
    return this.#changes.run(async () => {
      this.#target = target;
      if (target === "STARTED") return this.#start();
      await this.#stop();
      this.#tell(target, null);
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#waiting.abort();
    return this.#changes.run(() => this.#stop());
  }

  async taskConfigs(): Promise<Config[]> {
    return this.#changes.run(async () => {
      const { name, config: written } = this.#options;
      if (this.#started === null) throw new Error(`connector ${name} does not run on this worker`);
      const { config, connector, plugin, secrets } = this.#started;
      const tasksMax = Number(config["tasks.max"] ?? 1);
      const made = await taskConfigsOf(connector, tasksMax, secrets);
      if (made.length > tasksMax && config["tasks.max.enforce"] !== "false") {
        const nextStep = "Raise tasks.max, or set tasks.max.enforce=false.";
        throw new Error(`connector ${name} has made ${made.length} tasks, and tasks.max=${tasksMax}. ${nextStep}`);
      }
      const usual = { ...written, name, "task.class": taskClassOf(plugin) };
      return made.map((task) => ({ ...usual, ...withPlaceholders(task, written, config) }));
    });
  }

  async #start(): Promise<void> {
    if (this.#started !== null || this.#isClosed) return;
    const { clock, config: written, logger, name, owner, parts } = this.#options;
    let secrets = new Secrets([]);
    try {
      this.#restarts ??= new Restarts(restartLimits(written, parts.worker));
      const plugin = connectorOf(parts.plugins, written);
      const acting = await actingAs(parts, owner, written, plugin.settings);
      secrets = acting.secrets;
      const { actor, config } = acting;
      await checkPlaces(plugin.settings, acting, parts.worker);
      const context: ConnectorContext<typeof plugin.settings> = {
        connector: name,
        settings: readSettings(plugin.settings, config),
        config,
        logger: secrets.logger(logger.child({ connector: name })),
        ownerLogin: actor?.ownerLogin,
        requestTaskReconfiguration: () => {
          if (!this.#isClosed) this.#options.listener.onTaskReconfiguration(name);
        },
        fail: (error) => void this.#changes.run(() => this.#fail(error, secrets)),
      };
      const connector = await plugin.start(context);
      const endWatch = actor?.watch(config, context.fail);
      const endCertificateWatch = parts.watchCertificates?.(name, config);
      this.#started = {
        connector,
        plugin,
        config,
        secrets,
        endWatch,
        endCertificateWatch,
        beganMs: clock.monotonicMs(),
      };
      logger.info({ connector: name }, "the connector has started");
      this.#tell("RUNNING", null);
    } catch (error) {
      await this.#fail(error, secrets);
    }
  }

  async #fail(error: unknown, secrets: Secrets): Promise<void> {
    if (this.#isClosed) return;
    const { clock, logger, name } = this.#options;
    const ranMs = this.#started === null ? 0 : clock.monotonicMs() - this.#started.beganMs;
    await this.#stop();
    const restart = this.#restarts?.failed(ranMs, error) ?? null;
    const next = this.#restarts?.describe(restart) ?? "";
    const trace = secrets.trace(error);
    logger.error({ connector: name, error: trace }, `the connector has failed. ${next}`.trimEnd());
    this.#tell("FAILED", next === "" ? trace : `${trace}\n${next}`);
    if (restart !== null) void this.#startLater(restart.delayMs);
  }

  async #startLater(delayMs: number): Promise<void> {
    const waiting = new AbortController();
    this.#waiting = waiting;
    await sleep(this.#options.timers, delayMs, waiting.signal);
    if (waiting.signal.aborted) return;
    await this.#changes.run(async () => {
      if (this.#target !== "STARTED" || this.#started !== null) return;
      await this.#start();
      // Ask the connector for its task configurations again. If it could not start before, there may be none yet, or only outdated ones.
      if (this.#started !== null) this.#options.listener.onTaskReconfiguration(this.#options.name);
    });
  }

  async #stop(): Promise<void> {
    const started = this.#started;
    this.#started = null;
    started?.endWatch?.();
    started?.endCertificateWatch?.();
    try {
      await started?.connector.close?.();
    } catch (error) {
      const { logger, name } = this.#options;
      logger.warn({ connector: name, error: started!.secrets.trace(error) }, "the connector did not close cleanly");
    }
  }

  #tell(state: ConnectorState, trace: string | null): void {
    if (!this.#isClosed) this.#options.listener.onConnectorState(this.#options.name, state, trace);
  }
}

async function taskConfigsOf(
  connector: StartedConnector,
  tasksMax: number,
  secrets: Secrets,
): Promise<readonly Config[]> {
  try {
    return await connector.taskConfigs(tasksMax);
  } catch (error) {
    throw new Error(`the connector could not make its tasks: ${secrets.trace(error)}`);
  }
}

/**
 * The Java class of the connector's tasks, for a Java worker that takes them over. By convention it has the name of the connector's class, with `Task` at the
 * end instead of `Connector`.
 */
function taskClassOf({ name, otherNames = [] }: SourceConnector | SinkConnector): string {
  const className = otherNames.find((other) => other.includes(".")) ?? name;
  return className.replace(/Connector$/, "Task");
}
