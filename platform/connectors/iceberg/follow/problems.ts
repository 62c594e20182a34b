// Why a table may differ from its source, and the notices that say so. The problems are committed with the table's
// offsets, so a task that starts knows them too.
import type { NoticeInit, SinkRecord } from "@blumfeld/connect";
import { shellWord } from "@blumfeld/core/base";
import { memberOf, sourceTableOf } from "../../base/log-position.ts";
import type { Context } from "../table-sink.ts";
import { standingGaps } from "./repaired-gaps.ts";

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
  /** The table in the source's database. */
  readonly source?: string | undefined;
  /** The fingerprints of the gaps in the topic that a new reading has repaired, while their notices stand. */
  readonly gaps?: readonly string[] | undefined;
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
  #source: string | undefined;
  #gaps: readonly string[];
  #wasEmptied: true | undefined;

  constructor(context: Context, table: string, topic: string, marks: ProblemMarks) {
    const { gaps = [], problems = {}, repair, source, wasEmptied } = marks;
    this.#context = context;
    this.#table = table;
    this.#topic = topic;
    this.#texts = new Map(Object.entries(problems) as [Matter, string][]);
    this.#repair = repair;
    this.#source = source;
    this.#gaps = gaps;
    this.#wasEmptied = wasEmptied;
  }

  get marks(): ProblemMarks {
    const problems = this.#texts.size === 0 ? undefined : Object.fromEntries(this.#texts);
    const gaps = standingGaps(this.#gaps, this.#context.notices);
    return {
      problems,
      repair: problems && this.#repair,
      source: problems && this.#source,
      gaps: gaps.length === 0 ? undefined : gaps,
      wasEmptied: this.#wasEmptied,
    };
  }

  get repairedGaps(): readonly string[] {
    return this.#gaps;
  }

  onRepaired(gaps: readonly string[]): void {
    this.#gaps = standingGaps([...this.#gaps, ...gaps], this.#context.notices);
  }

  has(matter: Matter): boolean {
    return this.#texts.has(matter);
  }

  /** The first cause is the one to know, except among the columns, which are all named. */
  add(matter: Matter, cause: string, record: SinkRecord | null): void {
    const former = this.#texts.get(matter);
    const isNamed = former !== undefined && (matter !== "columns" || former.includes(cause));
    if (!isNamed) this.#texts.set(matter, shortened(former === undefined ? cause : `${cause}; ${former}`));
    this.#noteSource(memberOf(record?.value, "source"));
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
    const text = `${start}: ${this.#texts.get(matter)}.`;
    const notice = { subject: this.#subjectOf(matter), kind: kinds[matter], text, table };
    if (matter === "key" || matter === "documents") return notice;
    // Without the setting, the connector in the command is a guess, which the worker may know better.
    const isGuessed = !this.#context.settings.get("iceberg.tables.source-connector");
    return {
      ...notice,
      ...(this.#repair && { repair: this.#repair }),
      ...(isGuessed && this.#source && { resync: { topic: this.#topic, table: this.#source } }),
    };
  }

  /** Only an envelope names its table, and only a topic of envelopes gets the truncate that begins a reading. */
  #noteSource(source: unknown): void {
    const table = sourceTableOf(source);
    const connector = this.#context.settings.get("iceberg.tables.source-connector") || memberOf(source, "name");
    if (table === null || typeof connector !== "string") return;
    this.#source = table;
    this.#repair = `blum resync ${shellWord(connector)} ${shellWord(table)}`;
  }
}

const shortened = (text: string): string =>
  text.length <= textCharactersMax ? text : `${text.slice(0, textCharactersMax)}…`;
