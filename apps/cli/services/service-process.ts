// One service of `blum start` in its process. A service that dies or hangs is restarted on the same port, with
// exponential backoff. Its log lines go to the broker's log.
import { join } from "node:path";
import { backoffMs, errorMessage, type Logger, sleep, version, within } from "@blumfeld/core/base";
import { recordedFolderVariable } from "@blumfeld/host/disk";
import type { HeldPort } from "@blumfeld/host/http";
import { createProcessLogger } from "@blumfeld/host/logging";
import {
  Child,
  endText,
  ownCommand,
  Restarter,
  type Run,
  type RunEvents,
  systemClock,
  systemTimers,
} from "@blumfeld/host/process";
import type { BesideBroker, RunningService } from "@blumfeld/service";
import { colors } from "@blumfeld/terminal/colors";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { supervisedVariable } from "../base/supervised.ts";
import { dormantResponse, failureResponse } from "./dormant-pages.ts";
import { holdPort } from "./dormant-port.ts";
import { liveProbe, watchLiveness } from "./liveness.ts";
import { portOf } from "./role-restarts.ts";
import type { ServiceRow } from "./service-row.ts";
import { lastPortOf, notePort } from "./services-folder.ts";
import { besideVariable, type Surroundings } from "./surroundings.ts";

/**
 * The most lines of a service's output that are kept during its start. If the service dies, the error contains them,
 * because they say why.
 */
const lastWordsMax = 20;
/** How long a service may take to stop if it has not been ready yet, and so has not told its `shutdown.graceful.ms`. */
const gracefulMsDefault = 10_000;
const retryMsMin = 1_000;
const retryMsMax = 30_000;

/** The line that a service prints before it ends because nobody needs it any more. */
const notNeeded = '{"notNeeded":true}';

export interface ServiceFlags {
  /** All settings from `--set`. Those of a service begin with its name. */
  readonly set: readonly string[];
  readonly servicesHost?: string | undefined;
  readonly logLevel: "debug" | "info" | "warn" | "error" | "silent";
  readonly json?: boolean;
  readonly demo?: boolean;
  readonly eagerServices?: boolean;
}

/** What a service's process says when it is ready. */
export type ReadyService = Pick<RunningService, "url" | "remoteUrls" | "usualPort" | "hasLogin" | "gracefulMs">;

export interface ProcessParts {
  readonly io: CliIo;
  readonly flags: ServiceFlags;
  /** Where the service listens, if the command has chosen that already. */
  readonly place?: Pick<BesideBroker, "host" | "ports">;
  /** Returns the settings by which the service finds the other services now. */
  neighbours(): Readonly<Record<string, string>>;
  /** Called when the service has its first address, or another one after a restart. */
  onAddress?(): void;
  /** Called when the service has ended by itself because nobody needs it any more. */
  onFinished?(): void;
}

/** A line of a service's log, in the format that `@blumfeld/host/logging` writes. */
interface LogLine {
  readonly level: number;
  readonly time: string;
  readonly msg: string;
  readonly logger: string;
  /** An object if the service has logged an Error, and a text if it has logged a text instead. */
  readonly err?: { readonly type: string; readonly message: string; readonly stack: string } | string;
}

export class ServiceProcess {
  /** Null until the service is ready for the first time. */
  ready: ReadyService | null = null;
  readonly row: ServiceRow;
  readonly #parts: ProcessParts;
  readonly #logger: Logger;
  /**
   * Writes the service's log lines whatever their level. The service filters them itself, because users may change its
   * loggers' levels while it runs.
   */
  readonly #relayed: Logger;
  #restarter: Restarter | null = null;
  #child: Child | null = null;
  readonly #stop = new AbortController();
  /** The port, if this process has bound it for the service. */
  #held: HeldPort | null = null;
  /** Null unless the service is dormant. */
  #startLater: (() => Promise<void>) | null = null;
  /** What clients are told after a late start has failed. */
  #failure: string | null = null;
  #failureCause: string | undefined;
  /** Ends the probes of the present process. */
  #probing: AbortController | null = null;
  /** What the service has printed during its start, apart from its log. Null once the service is ready. */
  #lastWords: string[] | null = null;

  constructor(row: ServiceRow, parts: ProcessParts) {
    const { isTerminal } = parts.io;
    this.row = row;
    this.#parts = parts;
    this.#logger = createProcessLogger({ level: parts.flags.logLevel, isTerminal }).child({ logger: row.name });
    this.#relayed = createProcessLogger({ level: "debug", isTerminal });
  }

  /** Starts the service. `folder`: where services keep their files; null if they keep none. */
  async start(surroundings: Surroundings, folder: string | null): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const { name, title } = this.row;
    this.#restarter = new Restarter({
      run: (events) => this.#run(surroundings, folder, events),
      onRestart: (how, delayMs) => this.#logger.error({}, `${title} ended ${how} and starts again in ${delayMs} ms`),
      onFinished: () => this.#parts.onFinished?.(),
    });
    try {
      await this.#restarter.start();
    } catch (error) {
      const said =
        this.#lastWords?.map((line) => line.replace(/^(blum: | {6})/, "")).join("\n") || (error as Error).message;
      throw new CliFailure(`${title} could not start: ${said}`, `its settings are given as --set ${name}.NAME=VALUE`);
    }
  }

  /** Whether the service has its port, but no process yet. */
  get isDormant(): boolean {
    return this.#startLater !== null;
  }

  /** Like `start`, but leaves the service dormant until its first request or a call of `wake`, if its settings allow that. */
  async startOnDemand(surroundings: Surroundings, folder: string | null): Promise<void> {
    const { name, onDemand } = this.row;
    const isSecure = surroundings.secureDirectory !== null;
    const port =
      onDemand &&
      (await holdPort({
        onDemand,
        isSecure,
        beside: this.#besideOf(surroundings, folder),
        settings: this.#ownSettings(),
        environment: this.#parts.io.environment,
        respond: (first, isLocal) => {
          const state = { isSecure, isDormant: this.isDormant, failure: this.#failure, health: onDemand.health };
          const response = dormantResponse(first, { ...state, cause: isLocal ? this.#failureCause : undefined });
          if (response === null) this.wake();
          return response;
        },
      }));
    if (!port) return this.start(surroundings, folder);
    if (this.#stop.signal.aborted) return port.held.close();
    this.#held = port.held;
    this.#startLater = () => this.start(surroundings, folder);
    const more = { readyMs: 0, version, hasLogin: isSecure, gracefulMs: gracefulMsDefault, dormant: true };
    this.#announce(JSON.stringify({ ready: true, service: name, ...port.facts, ...more }), folder);
  }

  /** Starts the service if it is dormant. */
  wake(): void {
    const start = this.#startLater;
    this.#startLater = null;
    if (start !== null) void this.#keepStarting(start);
  }

  /** The broker has clients by now, so a failure must not end the command. */
  async #keepStarting(start: () => Promise<void>): Promise<void> {
    for (let failureCount = 0; ; failureCount++) {
      try {
        return await start();
      } catch (error) {
        const delayMs = backoffMs(retryMsMin, retryMsMax, failureCount);
        this.#failure = `${this.row.title} could not start; the log of blum start says why`;
        this.#failureCause = errorMessage(error);
        this.#held?.refuse(this.ready!.url.startsWith("http:") ? failureResponse(this.#failure) : "");
        this.#logger.error({}, `${errorMessage(error)}; it starts again in ${delayMs} ms`);
        await sleep(systemTimers, delayMs, this.#stop.signal);
      }
    }
  }

  /** Ends the process, so that it starts again with the present addresses of its neighbours. */
  restart(): void {
    this.#child?.terminate();
  }

  /**
   * Stops the service once `after` has resolved. Kills it if it has not ended `shutdown.graceful.ms` after this call.
   */
  async stop(after: Promise<unknown> = Promise.resolve()): Promise<void> {
    this.#stop.abort();
    this.#held?.close();
    this.#probing?.abort();
    const gracefulMs = this.ready?.gracefulMs ?? gracefulMsDefault;
    const deadline = setTimeout(
      () => {
        const setting = `${this.row.name}.shutdown.graceful.ms=${gracefulMs}`;
        this.#logger.warn({}, `${this.row.title} has not stopped within ${setting}, and is killed`);
        this.kill();
      },
      Math.min(gracefulMs, 0x7fff_ffff),
    );
    // A service that waits for one that hangs keeps half of its time for its own stop.
    await within(systemTimers, gracefulMs / 2, after);
    await this.#restarter?.stop();
    clearTimeout(deadline);
  }

  kill(): void {
    this.#stop.abort();
    this.#held?.close();
    this.#restarter?.kill();
  }

  #run(surroundings: Surroundings, folder: string | null, events: RunEvents): Run {
    const { args, command } = ownCommand();
    const { secureDirectory } = surroundings;
    const held = this.#held?.isHeld ? this.#held : undefined;
    const beside = { ...this.#besideOf(surroundings, folder), held: held && { host: held.host, port: held.port } };
    this.#lastWords = [];
    let isNotNeeded = false;
    let hasEnded = false;
    this.#child = new Child({
      command,
      args: [...args, this.row.name, "start", ...this.#argumentsFor(surroundings)],
      hasChannel: held !== undefined,
      environment: {
        [supervisedVariable]: "1",
        [besideVariable]: JSON.stringify(beside),
        ...(folder === null ? {} : { [recordedFolderVariable]: folder }),
        // With this, the services trust each other's certificates.
        ...(secureDirectory === null ? {} : { NODE_EXTRA_CA_CERTS: `${secureDirectory}/ca.pem` }),
      },
      onOutput: (line) => {
        if (line === notNeeded) {
          isNotNeeded = true;
          return;
        }
        if (this.#lastWords === null || !line.includes('"ready":true')) return this.#logger.info({}, line);
        this.#lastWords = null;
        // A service that was dormant has had its line of output.
        if (held === undefined) this.#announce(line, folder);
        if (!hasEnded && !this.#stop.signal.aborted) this.#watch();
        events.ready();
      },
      onError: (line) => this.#relay(line),
      onExit: (code, signal) => {
        hasEnded = true;
        this.#probing?.abort();
        if (isNotNeeded) events.finished();
        else events.ended(this.#endText(code, signal));
      },
    });
    held?.offerTo(this.#child.channel, (err) => this.#logger.warn({ err }, "the port could not be handed over"));
    return this.#child;
  }

  /** Probes begin only when the service is ready, so its start may take any time. */
  #watch(): void {
    this.#probing = new AbortController();
    const { signal } = this.#probing;
    const parts = { title: this.row.title, clock: systemClock, timers: systemTimers, logger: this.#logger, signal };
    void watchLiveness(liveProbe(this.ready!.url, parts), () => this.#child?.kill(), parts);
  }

  /** Says how the service ended. If it was not ready yet, adds what it printed. */
  #endText(code: number, signal: string | null): string {
    const how = endText(code, signal);
    return this.#lastWords === null || this.#lastWords.length === 0 ? how : `${how} (${this.#lastWords.join("; ")})`;
  }

  #besideOf({ host, isAnyPort, nodeId, secureDirectory }: Surroundings, folder: string | null): BesideBroker {
    const { row } = this;
    const { servicesHost } = this.#parts.flags;
    const last = folder === null ? null : lastPortOf(folder, row.name);
    const first = [...(isAnyPort ? [] : ["usual" as const]), ...(last === null ? [] : [last])];
    const isKeptLocal = row.opened !== undefined && secureDirectory === null && !this.#namesAny(row.opened);
    return {
      host: servicesHost ?? (isKeptLocal ? "127.0.0.1" : host),
      ports: [...(this.ready === null ? first : [portOf(this.ready.url)]), 0],
      ...this.#parts.place,
      nodeId,
      lockFile: folder === null ? null : join(folder, `${row.name}.lock`),
      defaults: {
        ...(servicesHost === undefined ? {} : row.opened),
        ...(folder === null ? {} : row.stored?.(folder)),
        ...(secureDirectory === null ? {} : row.secured?.(secureDirectory)),
        ...this.#parts.neighbours(),
      },
    };
  }

  /** Whether the user has set any of these settings for the service. */
  #namesAny(settings: Readonly<Record<string, string>>): boolean {
    return this.#ownSettings().some((text) => Object.hasOwn(settings, text.split("=")[0]!));
  }

  /** The service's settings from `--set`, as `NAME=VALUE` without the service's name in front. */
  #ownSettings(): string[] {
    const prefix = `${this.row.name}.`;
    return this.#parts.flags.set.filter((text) => text.startsWith(prefix)).map((text) => text.slice(prefix.length));
  }

  #argumentsFor({ bootstrap, secureDirectory }: Surroundings): string[] {
    const secure = [
      `${this.row.listenerPrefix ?? ""}ssl.keystore.location=${secureDirectory}/broker.pem`,
      "authentication.method=BASIC",
    ];
    return [
      ...["--json", "--log-level", this.#parts.flags.logLevel, "--bootstrap", bootstrap],
      ...(secureDirectory === null ? [] : ["--command-config", `${secureDirectory}/admin.properties`]),
      ...[...(secureDirectory === null ? [] : secure), ...this.#ownSettings()].flatMap((text) => ["--set", text]),
    ];
  }

  #announce(line: string, folder: string | null): void {
    const { flags, io } = this.#parts;
    const { name, title } = this.row;
    const ready = JSON.parse(line) as ReadyService & { readonly takenPort?: number };
    const { takenPort, url } = ready;
    const isNew = this.ready?.url !== url;
    this.ready = ready;
    const instead = takenPort === undefined ? "" : ` (port ${takenPort} is taken)`;
    io.out(flags.json === true ? `${line}\n` : `${colors.bold(title)} ready on ${colors.green(url)}${instead}\n`);
    if (isNew) this.#parts.onAddress?.();
    try {
      if (folder !== null) notePort(folder, name, portOf(url));
    } catch (error) {
      this.#logger.warn({ err: error }, `${title} may have another port after the next start`);
    }
  }

  /** Writes a line of the service's log to the broker's log. */
  #relay(line: string): void {
    if (!line.startsWith('{"level":')) {
      if (this.#lastWords === null) return this.#logger.error({}, line);
      this.#lastWords.push(line);
      if (this.#lastWords.length > lastWordsMax) this.#lastWords.shift();
      return;
    }
    const { err, level, logger: name, msg, time: _time, ...fields } = JSON.parse(line) as LogLine;
    const error = err === undefined ? {} : { err: typeof err === "string" ? err : errorOf(err) };
    const method = level >= 50 ? "error" : level >= 40 ? "warn" : level >= 30 ? "info" : "debug";
    this.#relayed.child({ logger: name })[method]({ ...fields, ...error }, msg);
  }
}

function errorOf({
  message,
  stack,
  type,
}: {
  readonly type: string;
  readonly message: string;
  readonly stack: string;
}): Error {
  return Object.assign(new Error(message), { name: type, stack });
}
