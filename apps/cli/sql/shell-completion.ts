// What Tab offers at the prompt of `blum sql`: keywords, tables, functions, and the columns of the tables that the statement names.

import { timedOut, within } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { completionsOf, parseScript, SqlError } from "@blumfeld/sql/syntax";
import type { ShellSession } from "./shell-session.ts";

/** How long Tab waits for names. The prompt takes no keys in this time. Names that come later are offered by the next Tab. */
const lookupMsMax = 2_000;

const plainName = /^[A-Za-z_]\w*$/;
const quoted = (name: string): string => `\`${name.replaceAll("`", "``")}\``;

/** Whether a name can be written without backticks. The parser knows the reserved words, such as `value`. */
function isBare(name: string): boolean {
  try {
    return plainName.test(name) && parseScript(`DROP TABLE ${name}`).length === 1;
  } catch (error) {
    if (error instanceof SqlError) return false;
    throw error;
  }
}

export class ShellCompletion {
  readonly #session: ShellSession;
  /** The first column of a statement's result, by statement. */
  readonly #names = new Map<string, Promise<readonly string[]>>();

  constructor(session: ShellSession) {
    this.#session = session;
  }

  /** Forgets the names, because a statement may have changed them. */
  forget(): void {
    this.#names.clear();
  }

  /** Returns the candidates for the word between `before` and `after`, and that word. */
  async complete(before: string, after: string): Promise<[candidates: string[], word: string]> {
    const [tables, functions] = await Promise.all([this.#namesOf("SHOW TABLES"), this.#namesOf("SHOW FUNCTIONS")]);
    const words = new Set(Array.from(`${before}${after}`.matchAll(/`([^`]+)`|\w+/g), ([word, name]) => name ?? word));
    const named = tables.filter((table) => words.has(table));
    const columns = (await Promise.all(named.map((table) => this.#namesOf(`DESCRIBE ${quoted(table)}`)))).flat();
    const names = new Set([...tables, ...columns]);
    // A name that needs backticks, such as that of the topic `page-views`, is found with and without the first one.
    const open = before.split("`").length % 2 === 0 ? before.lastIndexOf("`") : null;
    if (open !== null) {
      const word = before.slice(open);
      return [[...names].map(quoted).filter((name) => name.startsWith(word)), word];
    }
    const others = [...columns, ...functions.filter((name) => plainName.test(name))];
    const { candidates, word } = completionsOf(before, before.length, { tables, others });
    // Keywords and functions follow the case of what was typed. Otherwise `ord` would have nothing in common with both `orders` and `ORDER BY`.
    const isLower = word !== "" && word === word.toLowerCase();
    const written = (name: string): string => {
      if (names.has(name)) return isBare(name) ? name : quoted(name);
      return isLower ? name.toLowerCase() : name;
    };
    return [[...new Set(candidates.map(written))], word];
  }

  async #namesOf(statement: string): Promise<readonly string[]> {
    // If the names cannot be looked up, Tab offers only keywords. The user sees the cause when a statement needs the same names.
    const names = this.#names.get(statement) ?? this.#lookUp(statement).catch(() => []);
    this.#names.set(statement, names);
    const found = await within(systemTimers, lookupMsMax, names);
    return found === timedOut ? [] : found;
  }

  async #lookUp(statement: string): Promise<string[]> {
    const names: string[] = [];
    for await (const { rows } of this.#session.run(statement)) names.push(...rows.map(({ cells }) => cells[0]!));
    // The names of columns come from records, and a control character in one would act like a key.
    return names.filter((name) => !/\p{Cc}/u.test(name));
  }
}
