// Why a table may differ from its source, and the notices that say so. The problems are committed with the table's
// offsets, so a task that starts knows them too.
import type { NoticeInit, SinkRecord } from "@blumfeld/connect";
import { memberOf } from "../../base/log-position.ts";
import type { Context } from "../table-sink.ts";

const kinds = {
  stopped: "missing",
  refused: "missing",
  key: "missing",
  columns: "doubtful",
  order: "doubtful",
  documents: "doubtful",
} as const;
export type Matter = keyof typeof kinds;

export interface ProblemMarks {
  readonly problems?: Readonly<Partial<Record<Matter, string>>> | undefined;
  readonly repair?: string | undefined;
  /** Whether the table was ever emptied, which repairs what came before. */
  readonly wasEmptied?: true | undefined;
}

/** Every snapshot has the texts. */
const textCharactersMax = 800;
/** These describe the table as it is, and the others something that has happened to it. */
const states: readonly Matter[] = ["stopped", "key", "documents"];

export class Problems {
  readonly #context: Context;
  readonly #table: string;
  readonly #topic: string;
  readonly #texts: Map<Matter, string>;
  readonly #unsaid = new Set<Matter>();
  #repair: string | undefined;
  #wasEmptied: true | undefined;

  constructor(context: Context, table: string, topic: string, { problems = {}, repair, wasEmptied }: ProblemMarks) {
    this.#context = context;
    this.#table = table;
    this.#topic = topic;
    this.#texts = new Map(Object.entries(problems) as [Matter, string][]);
    this.#repair = repair;
    this.#wasEmptied = wasEmptied;
  }

  get marks(): ProblemMarks {
    const problems = this.#texts.size === 0 ? undefined : Object.fromEntries(this.#texts);
    return { problems, repair: problems && this.#repair, wasEmptied: this.#wasEmptied };
  }

  has(matter: Matter): boolean {
    return this.#texts.has(matter);
  }

  /** The first cause is the one to know, except among the columns, which are all named. */
  add(matter: Matter, cause: string, record: SinkRecord | null): void {
    const former = this.#texts.get(matter);
    const isNamed = former !== undefined && (matter !== "columns" || former.includes(cause));
    if (!isNamed) this.#texts.set(matter, shortened(former === undefined ? cause : `${cause}; ${former}`));
    this.#repair = this.#repairFor(record?.value) ?? this.#repair;
    this.#unsaid.add(matter);
  }

  remove(matter: Matter): void {
    this.#texts.delete(matter);
    this.#unsaid.delete(matter);
  }

  /** The key that a table was given stays wrong for the new rows. */
  onEmptied(): void {
    for (const matter of [...this.#texts.keys()]) if (matter !== "key") this.remove(matter);
    this.#wasEmptied = true;
  }

  /** Raises the notices of the new problems. Await it before the offsets pass their records. */
  async announce(): Promise<void> {
    const { logger, notices } = this.#context;
    for (const matter of this.#unsaid) {
      const notice = this.#noticeOf(matter);
      const isSaid = notices?.list().some(({ subject, text }) => subject === notice.subject && text === notice.text);
      if (!isSaid) {
        logger.warn({ table: this.#table, repair: notice.repair }, notice.text);
        await notices?.raise(notice);
      }
      this.#unsaid.delete(matter);
    }
  }

  /** Call this when the table has these marks. A table that has stopped says so again if its notice was dismissed. */
  async settle(): Promise<void> {
    const { notices } = this.#context;
    const standing = new Set(notices?.list().map(({ subject }) => subject));
    for (const matter of Object.keys(kinds) as Matter[]) {
      const isOver = !this.has(matter) && (states.includes(matter) || this.#wasEmptied);
      if (isOver && standing.has(this.#subjectOf(matter))) await notices?.withdraw(this.#subjectOf(matter));
    }
    if (notices !== undefined && this.has("stopped")) this.#unsaid.add("stopped");
    await this.announce();
  }

  #subjectOf(matter: Matter): string {
    return `${matter} ${this.#table} ${this.#topic}`;
  }

  #noticeOf(matter: Matter): NoticeInit {
    const table = this.#table;
    const start =
      matter === "stopped"
        ? `The table ${table} has stopped, and takes no changes until its source is read again`
        : `The table ${table} ${kinds[matter] === "missing" ? "differs" : "may differ"} from its source`;
    const repair = matter === "key" || matter === "documents" ? undefined : this.#repair;
    const text = `${start}: ${this.#texts.get(matter)}.`;
    return { subject: this.#subjectOf(matter), kind: kinds[matter], text, table, ...(repair && { repair }) };
  }

  /** Only an envelope names its table, and only a topic of envelopes gets the truncate that begins a reading. */
  #repairFor(value: unknown): string | undefined {
    const source = memberOf(value, "source");
    const [name, db, schema, table, collection] = ["name", "db", "schema", "table", "collection"].map((field) =>
      memberOf(source, field),
    );
    const connector = this.#context.settings.get("iceberg.tables.source-connector") || name;
    return connector && (table ?? collection)
      ? `blum resync ${connector} ${schema || db}.${table ?? collection}`
      : undefined;
  }
}

const shortened = (text: string): string =>
  text.length <= textCharactersMax ? text : `${text.slice(0, textCharactersMax)}…`;
