// What a running connector has to tell its user without failing. Each notice is logged once and shown in the task's
// status. A condition, which the connector can find again, ends with the task. A loss is also stored on the connector's
// board, until the table is read again.
import { type NoticeBoard, RetriableError } from "@blumfeld/connect";
import { type Logger, shellWord } from "@blumfeld/core/base";
import { listedSubject } from "@blumfeld/service/notices";
import type { Loss } from "../resync/losses.ts";

const shownMax = 10;

export interface NoticeStore {
  readonly board: NoticeBoard;
  /** The connector's name, for the command that repairs a loss. Null if no worker runs it. */
  readonly connector: string | null;
}

export interface PreparedLoss extends Loss {
  /** A command that has to run before the resync. */
  readonly preparation?: string;
}

const prefixOf = (table: string, needs: Loss["needs"]): string => `${needs} of ${JSON.stringify(table)}: `;

export class Notices {
  readonly #logger: Pick<Logger, "warn"> | undefined;
  readonly #store: NoticeStore | undefined;
  readonly #bySubject = new Map<string, string>();
  /** The subjects of the losses that this task has put on the board, each with the subject that the board lists. */
  readonly #stored = new Map<string, string>();
  /** The changes of the board that are still to be made, by subject. Null withdraws. */
  readonly #unstored = new Map<string, PreparedLoss | null>();
  readonly #tablesBySubject = new Map<string, readonly string[]>();
  #tablesByLine: (readonly string[])[] = [];
  #text: string | null = null;

  constructor(logger?: Pick<Logger, "warn">, store?: NoticeStore) {
    this.#logger = logger;
    this.#store = store;
  }

  /** Replaces the notice about a condition. Null withdraws it. `tables`: those that it concerns, unless all. */
  set(subject: string, text: string | null, tables: readonly string[] = []): void {
    if ((this.#bySubject.get(subject) ?? null) === text) return;
    if (text === null) this.#bySubject.delete(subject);
    else {
      this.#bySubject.set(subject, text);
      this.#logger?.warn({}, text);
    }
    if (text === null) this.#tablesBySubject.delete(subject);
    else this.#tablesBySubject.set(subject, tables);
    const shown = [...this.#bySubject.values()].slice(0, shownMax);
    const rest = this.#bySubject.size - shown.length;
    if (rest > 0) shown.push(`The worker's log has ${rest} more of these warnings.`);
    const all = [...this.#tablesBySubject.values()];
    const others = all.splice(shownMax);
    all.push(others.some(({ length }) => length === 0) ? [] : [...new Set(others.flat())]);
    this.#tablesByLine = shown.flatMap((lines, at) => lines.split("\n").map(() => all[at]!));
    this.#text = shown.length === 0 ? null : shown.join("\n");
  }

  /** Reports a condition of a table's columns. A reading of the table ends it, and finds it again if it holds. */
  setUntilRead(table: string, about: string, text: string): void {
    this.set(prefixOf(table, "rows") + about, text, [table]);
  }

  /** Reports that values were replaced. A reading of the table ends that loss, and may find it again. */
  loseValues(table: string, about: string, text: string): void {
    // The text may differ from row to row, and each new one would be another write to the board.
    if (this.#bySubject.has(prefixOf(table, "rows") + about)) return;
    this.lose({ table, about, needs: "rows", kind: "doubtful", text });
  }

  /** Reports a loss. The task stores it before it gives the worker another record. */
  lose(loss: PreparedLoss): void {
    const subject = prefixOf(loss.table, loss.needs) + loss.about;
    if (this.#bySubject.get(subject) === loss.text) return;
    this.set(subject, loss.text, [loss.table]);
    if (this.#store !== undefined) this.#unstored.set(subject, loss);
  }

  /** Whether a loss of the same table and about the same thing stands. */
  has({ about, needs, table }: Loss): boolean {
    const subject = prefixOf(table, needs) + about;
    return this.#bySubject.has(subject) || this.#store?.board.list().some((each) => each.subject === subject) === true;
  }

  /**
   * Withdraws the losses of a table that need this repair, also those of earlier tasks. With `about`, only that one.
   */
  repair(table: string, needs: Loss["needs"], about?: string): void {
    const prefix = prefixOf(table, needs);
    const onBoard = this.#store?.board.list().map(({ subject }) => subject) ?? [];
    for (const subject of new Set([...this.#bySubject.keys(), ...onBoard])) {
      if (about === undefined ? !subject.startsWith(prefix) : subject !== prefix + about) continue;
      this.set(subject, null);
      this.#stored.delete(subject);
      if (this.#store !== undefined) this.#unstored.set(subject, null);
    }
  }

  /** Resolves when the board has all losses. New ones come first, so that a crash leaves too many and never too few. */
  async store(): Promise<void> {
    this.#forgetDismissed();
    while (this.#unstored.size > 0) {
      const changes = [...this.#unstored];
      try {
        await Promise.all(changes.map(([subject, loss]) => loss && this.#write(subject, loss)));
        await Promise.all(changes.map(([subject, loss]) => loss ?? this.#write(subject, null)));
      } catch (cause) {
        throw new RetriableError(`a notice cannot be stored: ${(cause as Error).message}`, { cause });
      }
    }
  }

  async #write(subject: string, loss: PreparedLoss | null): Promise<void> {
    const { board, connector } = this.#store!;
    if (loss === null) await board.withdraw(subject);
    else {
      const { kind, preparation, table, text } = loss;
      const first = preparation === undefined ? "" : `${preparation} && `;
      const repair =
        connector === null ? {} : { repair: `${first}blum resync ${shellWord(connector)} ${shellWord(table)}` };
      await board.raise({ subject, kind, text, table, ...repair });
    }
    if (this.#unstored.get(subject) !== loss) return;
    this.#unstored.delete(subject);
    if (loss !== null) this.#stored.set(subject, listedSubject(subject, board.list()));
  }

  /** A loss that a user has dismissed leaves the task's status too, and is reported anew if it happens again. */
  #forgetDismissed(): void {
    if (this.#stored.size === 0) return;
    const onBoard = new Set(this.#store!.board.list().map(({ subject }) => subject));
    for (const [subject, listed] of this.#stored)
      if (!onBoard.has(listed) && !this.#unstored.has(subject)) {
        this.#stored.delete(subject);
        this.set(subject, null);
      }
  }

  /** For each line of `text`: the tables that it concerns, or none if it concerns all. */
  get tablesByLine(): readonly (readonly string[])[] {
    return this.#tablesByLine;
  }

  /** The notices, one in each line. Null if there are none. */
  get text(): string | null {
    return this.#text;
  }
}
