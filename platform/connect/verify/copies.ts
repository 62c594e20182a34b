// Finds the tables of which a sink keeps copies, by way of the sink's topics and the sources that write them.
import { Admin, type ClientOptions } from "@blumfeld/client";
import { errorMessage, type Logger, shellWord } from "@blumfeld/core/base";
import { javaRegExp } from "@blumfeld/core/java";
import { HttpError } from "@blumfeld/service";
import type { CapturedTable, SinkCopies, TableCopy } from "../api/comparison.ts";
import type { Config } from "../api/connector.ts";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import type { PluginTable } from "../plugins/index.ts";
import type { ConnectorRights } from "../rights/connector-rights.ts";
import { type Acting, actingAs, checkPlaces, readSettings, taskClient } from "../runtime/base/worker-parts.ts";
import { consumerAdminOptions } from "../runtime/clients/client-settings.ts";
import { sinkAccess } from "../runtime/sink/sink-worker.ts";
import { sinkConnectorSettings } from "../settings/connector-settings.ts";
import { routerOf } from "./routing.ts";
import type { CopyFacts, CopyList } from "./verification.ts";

const noSource = "no source of change records that you may see on these workers has a table for it";

export interface CopiesParts {
  readonly plugins: PluginTable;
  readonly worker: Config;
  readonly cluster: ClientOptions;
  readonly connectorRights: ConnectorRights;
  readonly logger: Logger;
}

/** A source that the user may see, with the topics that it is known to have written. */
export interface SourceEntry {
  readonly entry: ConnectorEntry;
  readonly topics: readonly string[];
}

export interface FoundCopy {
  readonly facts: CopyFacts;
  readonly table: CapturedTable;
  /** The fields that transforms add to the table's records. */
  readonly insertedFields: readonly string[];
}

/**
 * The copies that one sink keeps, and the connections that finding them has opened. These stay open for a comparison,
 * until `close`.
 */
export class Copies {
  readonly found: FoundCopy[] = [];
  /** Why topics of the sink cannot be compared, by their names. */
  readonly #refused = new Map<string, string>();
  /** For the topics whose tables the source no longer has: finds their copies, or throws why there are none. */
  readonly #orphans = new Map<string, () => CopyFacts[]>();
  readonly #emptied: CopyFacts[] = [];
  readonly #parts: CopiesParts;
  readonly #actings: Acting[] = [];
  readonly #closers: (() => Promise<void>)[] = [];
  /** This field and the next two are set by `open`. */
  sink!: SinkCopies;
  /** As the sink's tasks connect to the cluster. */
  client!: ClientOptions;
  admin!: Admin;

  private constructor(parts: CopiesParts) {
    this.#parts = parts;
  }

  static async open(sink: ConnectorEntry, sources: readonly SourceEntry[], parts: CopiesParts): Promise<Copies> {
    const copies = new Copies(parts);
    try {
      await copies.#find(sink, sources);
      return copies;
    } catch (error) {
      await copies.close();
      throw copies.refusal(error);
    }
  }

  get list(): CopyList {
    const refused = [...this.#refused].map(([topic, reason]) => ({ topic, reason }));
    return {
      copies: this.found.map(({ facts }) => facts),
      refused,
      ...(this.#emptied.length > 0 && { emptied: this.#emptied }),
    };
  }

  /** Looks into the copies of tables that were dropped or renamed. Such a copy is right if it has no rows. */
  async findEmptied(): Promise<void> {
    for (const [topic, copiesOf] of this.#orphans) {
      if (this.#refused.get(topic) !== noSource) continue;
      try {
        // A copy that another table has taken over is compared with that.
        const copies = copiesOf().filter(({ copy }) => !this.found.some(({ facts }) => facts.copy === copy));
        for (const { copy, source, table } of copies)
          if (await hasRows(await this.sink.open(copy)))
            throw new Error(
              `${copy} has rows, and ${source} captures no table ${table}. If that is gone, run blum resync ${shellWord(source)} ${shellWord(table)}`,
            );
        this.#emptied.push(...copies);
        this.#refused.delete(topic);
      } catch (error) {
        this.#refused.set(topic, this.messageOf(error));
      }
    }
  }

  /** The error's message without the connectors' secrets. */
  messageOf(error: unknown): string {
    const message = errorMessage(error);
    return this.#actings.reduce((text, { secrets }) => secrets.hide(text), message);
  }

  /** Turns any error into one for the REST API, without the connectors' secrets. */
  refusal(error: unknown): HttpError {
    const message = this.messageOf(error);
    if (!(error instanceof HttpError)) return new HttpError(400, message);
    return message === error.message ? error : new HttpError(error.status, message);
  }

  onClose(close: () => Promise<void>): void {
    this.#closers.push(close);
  }

  /** Closes the connections, the latest first. A failure is only logged, so that the others are closed too. */
  async close(): Promise<void> {
    for (const close of this.#closers.splice(0).reverse())
      await close().catch((error: unknown) =>
        this.#parts.logger.warn({ error: this.messageOf(error) }, "a connection of a comparison was not closed"),
      );
  }

  #pluginOf = ({ config }: ConnectorEntry) => this.#parts.plugins.get("connector", config["connector.class"] ?? "");

  /**
   * Returns a connector's settings and rights as its tasks have them. A comparison reads each database and copy as the
   * owner of the connector that leads there.
   */
  async #act(entry: ConnectorEntry): Promise<Acting> {
    const { settings } = this.#pluginOf(entry);
    const acting = await actingAs(this.#parts, entry.owner, entry.config, settings);
    this.#actings.push(acting);
    await checkPlaces(settings, acting, this.#parts.worker);
    return acting;
  }

  /**
   * Connects as the sink does, and looks for the source table of each of its topics. Every topic counts as refused
   * until one is found.
   */
  async #find(sink: ConnectorEntry, sources: readonly SourceEntry[]): Promise<void> {
    const plugin = this.#pluginOf(sink);
    if (plugin.kind !== "sink") throw new Error(`${sink.name} is a source. Name the sink that writes the copy.`);
    if (plugin.copies === undefined)
      throw new Error(
        `What ${sink.name} writes cannot be compared: it is a ${plugin.name}, not a lake, JDBC or search sink.`,
      );
    const acting = await this.#act(sink);
    const { actor, config } = acting;
    const logger = acting.secrets.logger(this.#parts.logger);
    const settings = readSettings(plugin.settings, config);
    this.sink = await plugin.copies({
      connector: sink.name,
      config,
      settings,
      logger,
      ...sinkAccess(this.#parts, actor),
    });
    const id = { connector: sink.name, task: 0 };
    this.client = consumerAdminOptions(taskClient(this.#parts, acting, "adminclient", id, logger));
    this.admin = new Admin(this.client);
    this.onClose(() => this.admin.close());
    const topics = await this.#topicsOf(config);
    for (const topic of topics) this.#refused.set(topic, noSource);
    for (const { entry, topics: written } of sources) {
      const prefix = entry.config["topic.prefix"]?.trim();
      const own = topics.filter((topic) => written.includes(topic) || (prefix && topic.startsWith(`${prefix}.`)));
      if (own.length === 0) continue;
      await this.#addSource(entry, sink.name, config, topics).catch((error: unknown) => {
        for (const topic of own) if (this.#refused.has(topic)) this.#refused.set(topic, this.messageOf(error));
      });
    }
    this.#refuseShared();
  }

  /** Returns the topics that a sink reads, by `topics` or `topics.regex`. */
  async #topicsOf(config: Config): Promise<readonly string[]> {
    const settings = readSettings(sinkConnectorSettings, config);
    if (!settings.get("topics.regex")) return settings.get("topics");
    const regex = javaRegExp(settings.get("topics.regex"), { isWhole: true });
    return (await this.admin.listTopics()).map(({ name }) => name).filter((name) => regex.test(name));
  }

  /**
   * Follows each table of a source through the transforms of both connectors, and adds the copies of those that arrive
   * in one of the sink's topics. Throws if nothing of this source can be compared.
   */
  async #addSource(entry: ConnectorEntry, sink: string, sinkConfig: Config, topics: readonly string[]): Promise<void> {
    const { plugins } = this.#parts;
    const plugin = this.#pluginOf(entry);
    const source = entry.name;
    if (plugin.kind !== "source" || plugin.capturedTables === undefined)
      throw new Error(
        `its source ${source} is a ${plugin.name}, and only PostgresCdc, MysqlCdc, MariadbCdc and MongodbCdc can be compared`,
      );
    const { config } = await this.#act(entry);
    const sourceRouter = routerOf(source, config, plugins);
    const sinkRouter = routerOf(sink, sinkConfig, plugins);
    const refusal = sourceRouter.refusal ?? sinkRouter.refusal;
    if (refusal !== null) throw new Error(refusal);
    const captured = await plugin.capturedTables({ config, settings: readSettings(plugin.settings, config) });
    this.onClose(() => captured.close());
    const prefix = `${config["topic.prefix"]?.trim()}.`;
    for (const topic of topics.filter((each) => each.startsWith(prefix))) {
      const table = topic.slice(prefix.length);
      const origin = originOf(table, captured.tables[0]?.origin);
      const copiesOf = () =>
        this.sink.namesOf(
          sinkRouter.route({ ...sourceRouter.route({ topic, value: { source: origin }, isUnwrapped: false }), topic }),
        );
      if (origin !== null)
        this.#orphans.set(topic, () => copiesOf().map((copy) => ({ source, table, topic, sink, copy })));
    }
    for (const table of captured.tables) {
      const record = sourceRouter.route({ topic: table.topic, value: { source: table.origin }, isUnwrapped: false });
      const { topic } = record;
      if (!topics.includes(topic)) continue;
      try {
        const routed = sinkRouter.route(record);
        const insertedFields = Object.keys(routed.value).filter((name) => name !== "source");
        for (const copy of this.sink.namesOf(routed))
          this.found.push({ table, insertedFields, facts: { source, table: table.name, topic, sink, copy } });
        this.#refused.delete(topic);
      } catch (error) {
        this.#refused.set(topic, this.messageOf(error));
      }
    }
  }

  /**
   * Refuses the copies that several tables are written to, because the rows of one would count as extra rows of the
   * other.
   */
  #refuseShared(): void {
    const all = this.found.splice(0);
    for (const one of all) {
      const { copy, topic } = one.facts;
      const other = all.find((each) => each !== one && each.facts.copy === copy);
      if (other === undefined) this.found.push(one);
      else this.#refused.set(topic, `${copy} also has the rows of ${other.facts.table}, so it cannot be compared`);
    }
  }
}

/** What the records of a table have said about it, after the example of another. Null if `name` is not a table's. */
function originOf(name: string, example: CapturedTable["origin"] = {}): CapturedTable["origin"] | null {
  const [namespace, table] = name.split(/\.(.+)/);
  if (namespace === undefined || table === undefined) return null;
  const db = "schema" in example ? example.db! : namespace;
  return { ...example, db, schema: namespace, table, collection: table };
}

/** Reads up to the first row, and closes the copy. */
async function hasRows(copy: TableCopy): Promise<boolean> {
  const found = new AbortController();
  try {
    await copy.read({ columns: [], onRow: () => found.abort(), signal: found.signal });
  } catch (error) {
    if (!found.signal.aborted) throw error;
  } finally {
    await copy.close();
  }
  return found.signal.aborted;
}
