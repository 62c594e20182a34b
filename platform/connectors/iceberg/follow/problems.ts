// Why a table may differ from its source, and the notices that say so. The problems are committed with the table's
// offsets, so a task that starts knows them too.
//
// A notice is a warning that operators see until it is withdrawn or dismissed. Marks are the stored form of this state.
// A resync repairs a table by emptying it and reading its source again. A gap is a range of records that the topic has
// lost before the sink read them.
import type { NoticeInit, SinkRecord } from "@blumfeld/connect";
import { shellWord } from "@blumfeld/core/base";
import { memberOf, sourceTableOf } from "../../base/log-position.ts";
import type { Context } from "../table-sink.ts";
import { openGaps } from "./repaired-gaps.ts";

/** The types of problems, each with the kind of its notice. */
const kinds = {
  stopped: "missing",
  reading: "missing",
  refused: "missing",
  key: "missing",
  columns: "doubtful",
  order: "doubtful",
  documents: "doubtful",
} as const;
export type ProblemType = keyof typeof kinds;

/** The part of a notice that says how to read the source's table again. */
export type SourceRepair = Pick<NoticeInit, "repair" | "resync">;

export interface ProblemMarks {
  readonly problems?: Readonly<Partial<Record<ProblemType, string>>> | undefined;
  readonly repair?: string | undefined;
  /** The table in the source's database. */
  readonly source?: string | undefined;
  /** The fingerprints of the gaps in the topic that a resync has repaired, for as long as their notices are open. */
  readonly gaps?: readonly string[] | undefined;
  /** Whether the table was ever emptied, which repairs what came before. */
  readonly wasEmptied?: true | undefined;
}

/** The descriptions are stored in every snapshot, so they must be short. */
const textCharactersMax = 800;
/**
 * These problems end when their cause does. The others describe past damage, which stays until the table is emptied.
 */
const endingWithCause: readonly ProblemType[] = ["stopped", "reading", "key", "documents"];

export class Problems {
  readonly #context: Context;
  readonly #table: string;
  readonly #topic: string;
  readonly #texts: Map<ProblemType, string>;
  /** The problems whose notices may not have been raised yet. */
  readonly #unannounced = new Set<ProblemType>();
  #repairCommand: string | undefined;
  #sourceTable: string | undefined;
  #gaps: readonly string[];
  #wasEmptied: true | undefined;

  /** Restores the problems of one topic in one table from the marks that were last committed. */
  constructor(context: Context, table: string, topic: string, marks: ProblemMarks) {
    const { gaps = [], problems = {}, repair, source, wasEmptied } = marks;
    this.#context = context;
    this.#table = table;
    this.#topic = topic;
    this.#texts = new Map(Object.entries(problems) as [ProblemType, string][]);
    this.#repairCommand = repair;
    this.#sourceTable = source;
    this.#gaps = gaps;
    this.#wasEmptied = wasEmptied;
  }

  /** The state to commit with the table's offsets. What is empty or no longer needed is omitted, to keep it short. */
  get marks(): ProblemMarks {
    const problems = this.#texts.size === 0 ? undefined : Object.fromEntries(this.#texts);
    const gaps = openGaps(this.#gaps, this.#context.notices);
    return {
      problems,
      repair: problems && this.#repairCommand,
      source: problems && this.#sourceTable,
      gaps: gaps.length === 0 ? undefined : gaps,
      wasEmptied: this.#wasEmptied,
    };
  }

  get repairedGaps(): readonly string[] {
    return this.#gaps;
  }

  /** Remembers the fingerprints (short hashes) of the notices about gaps that a resync has repaired in this table. */
  onRepaired(gaps: readonly string[]): void {
    this.#gaps = openGaps([...this.#gaps, ...gaps], this.#context.notices);
  }

  has(problem: ProblemType): boolean {
    return this.#texts.has(problem);
  }

  /**
   * Notes a problem, whose notice the next `announce` raises. Only the first cause of each type is kept, except for
   * "columns", where the causes are joined so that every column is named. `record` tells which table of the source a
   * repair has to read.
   */
  add(problem: ProblemType, cause: string, record: SinkRecord | null): void {
    const former = this.#texts.get(problem);
    if (former === undefined) this.#texts.set(problem, shortened(cause));
    else if (problem === "columns" && !former.includes(cause))
      this.#texts.set(problem, shortened(`${cause}; ${former}`));
    this.#noteSource(memberOf(record?.value, "source"));
    this.#unannounced.add(problem);
  }

  remove(problem: ProblemType): void {
    this.#texts.delete(problem);
    this.#unannounced.delete(problem);
  }

  /**
   * Call this when a truncate has emptied the table. It ends all problems except a wrong key, which would be wrong for
   * the new rows too.
   */
  onEmptied(): void {
    for (const problem of [...this.#texts.keys()]) if (problem !== "key") this.remove(problem);
    this.#wasEmptied = true;
  }

  /**
   * Raises the notices of the new problems. Await this before committing the offsets of the records that caused them,
   * or a crash could lose the warning.
   */
  async announce(): Promise<void> {
    const { logger, notices } = this.#context;
    for (const problem of this.#unannounced) {
      const notice = this.#noticeOf(problem);
      const isRaised = notices?.list().some(({ subject, text }) => subject === notice.subject && text === notice.text);
      if (!isRaised) {
        logger[problem === "reading" ? "info" : "warn"]({ table: this.#table, repair: notice.repair }, notice.text);
        await notices?.raise(notice);
      }
      this.#unannounced.delete(problem);
    }
  }

  /**
   * Withdraws the notices of the problems that are over. Call this when the table has committed these marks. A table
   * that has stopped, or waits for the end of a resync, raises its notice again if that was dismissed.
   */
  async settle(): Promise<void> {
    const { notices } = this.#context;
    const open = new Set(notices?.list().map(({ subject }) => subject));
    for (const problem of Object.keys(kinds) as ProblemType[]) {
      // Some problems end when their cause does. The others describe past damage, which only emptying the table
      // repairs.
      const isOver = !this.has(problem) && (endingWithCause.includes(problem) || this.#wasEmptied);
      if (isOver && open.has(this.#subjectOf(problem))) await notices?.withdraw(this.#subjectOf(problem));
    }
    for (const problem of ["stopped", "reading"] as const)
      if (notices !== undefined && this.has(problem)) this.#unannounced.add(problem);
    await this.announce();
  }

  #subjectOf(problem: ProblemType): string {
    return `${problem} ${this.#table} ${this.#topic}`;
  }

  /**
   * The notice for a problem, with the command that repairs it if a resync would. It would not for a wrong key or for
   * updates without documents, which need another configuration first.
   */
  #noticeOf(problem: ProblemType): NoticeInit {
    const table = this.#table;
    const start =
      problem === "stopped"
        ? `The table ${table} has stopped, and takes no changes until its source is read again`
        : `The table ${table} ${kinds[problem] === "missing" ? "differs" : "may differ"} from its source`;
    const text = `${start}: ${this.#texts.get(problem)}.`;
    const notice = { subject: this.#subjectOf(problem), kind: kinds[problem], text, table };
    if (problem === "key" || problem === "documents") return notice;
    return { ...notice, ...this.#repair };
  }

  /** How to read the table of this record again, or that of an earlier one if this names none. */
  repairOf(record: SinkRecord): SourceRepair {
    this.#noteSource(memberOf(record.value, "source"));
    return this.#repair;
  }

  get #repair(): SourceRepair {
    // Without the setting, the command names the connector by its `topic.prefix`, which is a guess. The notice then
    // also has the topic and the table (`resync`), from which the worker can find the real connector.
    const isGuessed = !this.#context.settings.get("iceberg.tables.source-connector");
    return {
      ...(this.#repairCommand && { repair: this.#repairCommand }),
      ...(isGuessed && this.#sourceTable && { resync: { topic: this.#topic, table: this.#sourceTable } }),
    };
  }

  /**
   * Remembers the source's table and the command that reads it again. `source` is the field of that name in Debezium's
   * envelope. Other records name no table, and their topics get no truncate that would begin a resync.
   */
  #noteSource(source: unknown): void {
    const table = sourceTableOf(source);
    const connector = this.#context.settings.get("iceberg.tables.source-connector") || memberOf(source, "name");
    if (table === null || typeof connector !== "string") return;
    this.#sourceTable = table;
    this.#repairCommand = `blum resync ${shellWord(connector)} ${shellWord(table)}`;
  }
}

const shortened = (text: string): string =>
  text.length <= textCharactersMax ? text : `${text.slice(0, textCharactersMax)}…`;
