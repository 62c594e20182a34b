// Runs the statements of `blum ksql` on a server and prints their results. The shell's own commands run here.

import { realpathSync } from "node:fs";
import type { Pipelines } from "@blumfeld/core/freshness";
import {
  type Entity,
  firstWordOf,
  KsqlClient,
  type KsqlClientOptions,
  type RunningPrint,
  type RunningQuery,
} from "@blumfeld/ksql/client";
import { ksqlDialect, SqlError } from "@blumfeld/ksql/syntax";
import { placedStatements } from "@blumfeld/sql/reading";
import { colors } from "@blumfeld/terminal/colors";
import { CliFailure, printFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { counted } from "../sql/result-text.ts";
import type { ShowOptions } from "../sql/result-views.ts";
import { showPages, warn } from "../sql/run-statements.ts";
import { readScript } from "../sql/script.ts";
import type { Origin, Script } from "../sql/statement-failure.ts";
import { entityText } from "./entity-text.ts";
import { ksqlFailure } from "./failure.ts";
import { jsonForTerminal, limited, pagesOf, rowJson } from "./query-output.ts";
import { asPlainScript } from "./shell-habits.ts";
import { Spool } from "./spool.ts";

export interface SessionOptions extends ShowOptions, Pick<KsqlClientOptions, "properties" | "variables"> {
  readonly url: string;
  /** The way to a server, with its login. */
  connect(url: string): KsqlClientOptions;
  /** Asks this server and the services beside it up to when their outputs are complete. */
  pipelines?(server: KsqlClientOptions): Promise<Pipelines>;
  /** A query ends after this many rows, or after this time. */
  readonly queryRowsMax?: number | undefined;
  readonly queryMsMax?: number | undefined;
}

/** A command that the shell runs itself, and its argument. No statement of ksqlDB begins with these words. */
export const ownCommand = /^(run\s+script|set\s+cli|spool|server|version|output|history)(?:\s+(.*?))?\s*$/i;

const unquoted = (text: string): string => (/^'.*'$/.test(text) ? text.slice(1, -1).replaceAll("''", "'") : text);

export class KsqlSession {
  client: KsqlClient;
  readonly #terminal: CliIo;
  #options: SessionOptions;
  /** The address of the current server, as the user gave it. */
  #url: string;
  #spool: Spool | null = null;
  /** The files of the RUN SCRIPT commands that are running. */
  readonly #scripts = new Set<string>();

  constructor(io: CliIo, options: SessionOptions) {
    const { properties, url, variables } = options;
    this.client = new KsqlClient({ ...options.connect(url), properties, variables });
    this.#terminal = io;
    this.#options = options;
    this.#url = url;
  }

  get #io(): CliIo {
    return this.#spool?.io ?? this.#terminal;
  }

  /** Runs a script up to its first failure, its EXIT, or the signal. Returns whether the signal has left statements out. */
  async runScript(written: Script, signal: AbortSignal): Promise<boolean> {
    const script = { ...written, text: asPlainScript(written.text) };
    for (const { start, text } of placedStatements(script.text, ksqlDialect)) {
      if (/^(quit|exit)$/i.test(text)) break;
      if (signal.aborted) return true;
      await this.run(text, signal, { origin: { script, start } });
    }
    return false;
  }

  /** The signal ends a query. Any other statement may still take effect. */
  async run(text: string, signal: AbortSignal, more: { origin?: Origin; history?: readonly string[] } = {}) {
    const [, command, argument = ""] = ownCommand.exec(text) ?? [];
    this.#spool?.write(`ksql> ${text};\n`);
    try {
      if (command === undefined) await this.#runStatement(text, signal);
      else await this.#runCommand(command.split(/\s/)[0]!.toUpperCase(), unquoted(argument), signal, more.history);
    } catch (error) {
      if (signal.aborted && error === signal.reason) {
        if (command !== undefined || ["SELECT", "PRINT"].includes(firstWordOf(text))) return;
        throw new CliFailure("stopped waiting, but the statement may still take effect", null, exitCode.interrupted);
      }
      const failure = ksqlFailure(text, error, more.origin);
      if (command === undefined) this.#spool?.write(`${printFailure(failure).message}\n`);
      throw failure;
    }
  }

  /** Names the server and its version. */
  async serverText(client = this.client, signal?: AbortSignal): Promise<string> {
    const { ksqlServiceId, version } = await client.info(signal);
    return plainText(`ksqlDB's API ${version} at ${client.url}, service ${ksqlServiceId}.`);
  }

  async #runStatement(text: string, signal: AbortSignal): Promise<void> {
    const io = this.#io;
    const startedMs = this.#options.now();
    const result = await this.client.run(text, signal);
    if (result.kind !== "entities") return this.#showQuery(result, signal, startedMs);
    const entities = await Promise.all(result.entities.map((entity) => this.#withFreshness(entity)));
    for (const { message } of entities.flatMap(({ warnings }) => warnings ?? [])) warn(io, message);
    if (this.#options.json) io.out(entities.map((entity) => `${jsonForTerminal(JSON.stringify(entity))}\n`).join(""));
    else if (entities.length > 0) io.out(`${entities.map(entityText).join("\n\n")}\n`);
    else io.error(`${colors.dim("OK")}\n`);
  }

  async #withFreshness(entity: Entity): Promise<Entity> {
    if (entity["@type"] !== "queries" || entity.queries.length === 0) return entity;
    const pipelines = await this.#options.pipelines?.(this.#options.connect(this.#url));
    const queries = entity.queries.map((query) => {
      const freshness = pipelines?.find("query", query.id) ?? null;
      return freshness === null ? query : { ...query, freshness };
    });
    return { ...entity, queries };
  }

  async #showQuery(query: RunningQuery | RunningPrint, signal: AbortSignal, startedMs: number): Promise<void> {
    const io = this.#io;
    const { json, queryMsMax, queryRowsMax = Number.POSITIVE_INFINITY } = this.#options;
    const timer = queryMsMax === undefined ? undefined : setTimeout(query.close, queryMsMax);
    try {
      if (query.kind === "lines") {
        const shown = (line: string) => (json ? jsonForTerminal(JSON.stringify(line)) : plainText(line));
        for await (const lines of query.lines) io.out(lines.map((line) => `${shown(line)}\n`).join(""));
      } else if (json) {
        for await (const rows of limited(query.rows, queryRowsMax))
          io.out(rows.map((row) => `${rowJson(query.columns, row)}\n`).join(""));
      } else {
        const pages = pagesOf(query.columns, limited(query.rows, queryRowsMax));
        const { rowCount } = await showPages(io, pages, this.#options, signal, startedMs);
        if (!io.isTerminal) io.error(`${colors.dim(counted(rowCount, "row"))}\n`);
      }
    } finally {
      clearTimeout(timer);
      query.close();
    }
  }

  async #runCommand(command: string, argument: string, signal: AbortSignal, history: readonly string[] = []) {
    const say = (text: string) => this.#io.error(`${plainText(text)}\n`);
    const word = argument.toUpperCase();
    switch (command) {
      case "RUN":
        return this.#runFile(argument, signal);
      case "SET":
        return say(this.#setCli(word));
      case "SPOOL":
        if (argument !== "") this.#spool = word === "OFF" ? null : new Spool(this.#terminal, argument);
        return say(this.#spool === null ? "Spooling is off." : `Spooling to ${this.#spool.path}.`);
      case "OUTPUT":
        if (!["", "JSON", "TABULAR"].includes(word)) throw misuse(`The output is JSON or TABULAR, not ${argument}.`);
        if (word !== "") this.#options = { ...this.#options, json: word === "JSON" };
        return say(`The output is ${this.#options.json ? "JSON" : "TABULAR"}.`);
      case "HISTORY":
        for (const [index, entry] of history.toReversed().entries())
          this.#io.out(`${String(index + 1).padStart(4)}  ${plainText(entry)}\n`);
        return;
      default: {
        const client = command === "SERVER" && argument !== "" ? this.#clientFor(argument) : this.client;
        this.#io.out(`${await this.serverText(client, signal)}\n`);
        if (client !== this.client) this.#url = argument;
        this.client = client;
      }
    }
  }

  /** Returns what the setting does now. */
  #setCli(setting: string): string {
    const [, width, wrap] = /^COLUMN-WIDTH\s+(\d{1,6})$|^WRAP\s+(ON|OFF)$/.exec(setting) ?? [];
    if (width === undefined && wrap === undefined)
      throw misuse(`SET CLI takes COLUMN-WIDTH and a number, or WRAP and ON or OFF, but not '${setting}'.`);
    const cellWidthMax = wrap === "ON" ? Number.POSITIVE_INFINITY : Number(width) || undefined;
    const keepsWidth = wrap === "OFF" && Number.isFinite(this.#options.cellWidthMax);
    if (!keepsWidth) this.#options = { ...this.#options, cellWidthMax };
    const now = this.#options.cellWidthMax;
    if (now === Number.POSITIVE_INFINITY) return "Values are shown in full.";
    return now === undefined ? "Values are cut at the default width." : `Values are cut at ${now} characters.`;
  }

  /** Settings and variables stay. A sequence number belongs to one service, so it does not. */
  #clientFor(url: string): KsqlClient {
    const [properties, variables] = [this.client.properties, this.client.variables].map((map) =>
      Object.fromEntries(map),
    );
    return new KsqlClient({ ...this.#options.connect(url), properties, variables });
  }

  async #runFile(path: string, signal: AbortSignal): Promise<void> {
    if (path === "" || path === "-") throw misuse("RUN SCRIPT needs a file, as in RUN SCRIPT 'setup.sql'.");
    const script = await readScript(this.#io, path);
    const file = realpathSync(path);
    if (this.#scripts.has(file)) throw misuse(`${path} is running already. A script cannot run itself.`);
    this.#scripts.add(file);
    try {
      if (await this.runScript(script, signal)) warn(this.#io, `the rest of ${path} was not run`);
    } finally {
      this.#scripts.delete(file);
    }
  }
}

const misuse = (message: string): SqlError => new SqlError("parse", message);
