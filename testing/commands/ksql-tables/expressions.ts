// Random expressions, each in ksqlDB's words and in SQLite's. There, the column A of the source L is named L_A.
import type { Choices } from "../compat/sql/random/choices.ts";

export interface Term {
  readonly ksql: string;
  readonly sqlite: string;
}

export const column = (source: string, name: string): Term => ({
  ksql: `${source}.${name}`,
  sqlite: `${source}_${name}`,
});

/** Puts the terms in the places of $0, $1 and so on. */
export function term(ksql: string, sqlite: string, ...terms: readonly Term[]): Term {
  const filled = (text: string, side: keyof Term) => text.replace(/\$(\d)/g, (_, index) => terms[index]![side]);
  return { ksql: filled(ksql, "ksql"), sqlite: filled(sqlite, "sqlite") };
}

export const common = (text: string, ...terms: readonly Term[]): Term => term(text, text, ...terms);

/**
 * In ksqlDB, arithmetic on a null fails the whole expression, and in SQLite it gives null. The two agree only if
 * nothing around it makes a value of a null. So the methods named `safe…` have no arithmetic, and only they are nested.
 */
export class Expressions {
  readonly #choice: Choices;
  readonly #sources: readonly string[];

  constructor(choice: Choices, sources: readonly string[]) {
    this.#choice = choice;
    this.#sources = sources;
  }

  column(...names: readonly string[]): Term {
    return column(this.#choice.of(this.#sources), this.#choice.of(names));
  }

  safeInt(): Term {
    const int = this.column("K", "A");
    if (!this.#choice.is(4)) return int;
    return this.#choice.of([
      common("COALESCE($0, 2)", int),
      common("NULLIF($0, 1)", int),
      term("LEN($0)", "LENGTH($0)", this.column("J", "S")),
    ]);
  }

  int(): Term {
    if (!this.#choice.is(3)) return this.safeInt();
    if (this.#choice.is(4)) return common("CASE WHEN $0 THEN $1 ELSE 0 END", this.safeCondition(), this.safeInt());
    return common(`($0 ${this.#choice.of(["+", "-", "*", "/", "%"])} $1)`, this.safeInt(), this.safeInt());
  }

  string(): Term {
    const string = this.column("J", "S");
    if (!this.#choice.is(4)) return string;
    return this.#choice.of([term("UCASE($0)", "UPPER($0)", string), common("COALESCE($0, 'y')", string)]);
  }

  /** An INT, a BIGINT or a DOUBLE. */
  number(): Term {
    return this.#choice.is(2) ? this.int() : this.column("B", "D");
  }

  /** A value that a key can have. */
  key(): Term {
    return this.#choice.of([() => this.int(), () => this.string(), () => this.column("K", "J", "B")])();
  }

  value(): Term {
    return this.#choice.of([() => this.number(), () => this.string(), () => this.column("M", "ROWTIME")])();
  }

  /** A comparison with a null is false, and its negation is true. */
  compared(left: Term, right: Term): Term {
    const operator = this.#choice.of(["=", "<>", "<", "<=", ">", ">="]);
    return term(`($0 ${operator} $1)`, `COALESCE($0 ${operator} $1, 0)`, left, right);
  }

  safeCondition(): Term {
    return this.#choice.of([
      () => this.compared(this.safeInt(), this.safeInt()),
      () => this.compared(this.column("A", "B", "D", "M"), common("1")),
      () => this.compared(this.string(), common("'x'")),
      () => common(`($0 IS ${this.#choice.of(["", "NOT ", "NOT "])}NULL)`, this.column("K", "J", "A", "S")),
      () => term("($0 BETWEEN 1 AND 2)", "COALESCE($0 BETWEEN 1 AND 2, 0)", this.safeInt()),
      () => term("($0 IN (0, 2, 3))", "COALESCE($0 IN (0, 2, 3), 0)", this.safeInt()),
      () => common("(NOT $0)", this.safeCondition()),
      () => common(`($0 ${this.#choice.of(["AND", "OR", "OR"])} $1)`, this.safeCondition(), this.safeCondition()),
    ])();
  }

  condition(): Term {
    return this.#choice.is(5) ? this.compared(this.int(), common("1")) : this.safeCondition();
  }
}
