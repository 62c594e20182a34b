// Reads expressions, from the operator that binds least down to the operands.
import { operatorsInARowMax, type Reader, type Token } from "@blumfeld/sql/reading";
import { literal } from "./literals.ts";
import { inBrackets, list, name, string, unitOf } from "./parts.ts";
import type { ArithmeticOperator, ComparisonOperator, Expression } from "./tree.ts";
import { type } from "./types.ts";

type Head<Node = Expression> = Node extends unknown ? Omit<Node, "args" | "at"> : never;

/** The functions whose first argument is a unit of time. */
const withUnit = new Set(["TIMESTAMPADD", "TIMESTAMPSUB", "DATEADD", "DATESUB", "TIMEADD", "TIMESUB"]);

export const expression = (reader: Reader): Expression => new ExpressionReader(reader).expression();

/** An expression without comparisons, AND, OR and NOT outside of brackets. */
export const valueExpression = (reader: Reader): Expression => new ExpressionReader(reader).concatenation();

class ExpressionReader {
  readonly #reader: Reader;
  /** The parameters of the lambdas around the present place. */
  #parameters: readonly string[] = [];
  /** Each operator of a chain such as `a + b + c` makes the tree one level deeper. */
  #chained = 0;

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  readonly expression = (): Expression =>
    this.#reader.nested(() => this.#logical("or", () => this.#logical("and", () => this.#negation())));

  /** Reads the operators that bind more tightly than comparisons: `||`, then `+` and `-`, then `*`, `/` and `%`. */
  concatenation(): Expression {
    const product = () => this.#chain(["*", "/", "%"], () => this.#signed());
    return this.#chain(["||"], () => this.#chain(["+", "-"], product));
  }

  /** Makes a node whose place reaches from `start` to the last token that was read. */
  #node(start: Token, head: Head, args: readonly Expression[] = []): Expression {
    return { ...head, args, at: this.#reader.placeFrom(start) } as Expression;
  }

  /** Reads operands that are joined by AND, or by OR. They all become the arguments of one node. */
  #logical(kind: "and" | "or", operand: () => Expression): Expression {
    const start = this.#reader.token;
    const args = [operand()];
    while (this.#reader.take(kind.toUpperCase())) args.push(operand());
    return args.length === 1 ? args[0]! : this.#node(start, { kind }, args);
  }

  #negation(): Expression {
    const reader = this.#reader;
    const start = reader.token;
    if (start.key !== "NOT") return this.#predicate();
    reader.next();
    return this.#node(start, { kind: "not" }, [reader.nested(() => this.#negation())]);
  }

  /** Reads a value, and the comparison, IS, BETWEEN, IN or LIKE that may follow it. */
  #predicate(): Expression {
    const reader = this.#reader;
    const start = reader.token;
    const left = this.concatenation();
    if (reader.as("an operator", () => reader.isOneOf("=", "<>", "!=", "<", "<=", ">", ">="))) {
      const operator = reader.next().key.replace("!=", "<>") as ComparisonOperator;
      return this.#node(start, { kind: "comparison", operator }, [left, this.concatenation()]);
    }
    const hasIs = reader.token.key === "IS" && reader.take("IS");
    const isNegated = (hasIs || reader.token.key === "NOT") && reader.take("NOT");
    if (hasIs && reader.takeClause("DISTINCT", "FROM")) {
      const operator = isNegated ? "IS NOT DISTINCT FROM" : "IS DISTINCT FROM";
      return this.#node(start, { kind: "comparison", operator }, [left, this.concatenation()]);
    }
    if (!hasIs && !isNegated && !["BETWEEN", "IN", "LIKE"].includes(reader.token.key)) return left;
    if (hasIs) reader.expect("NULL");
    const test = hasIs ? this.#node(start, { kind: "isNull" }, [left]) : this.#betweenInOrLike(start, left);
    return isNegated ? this.#node(start, { kind: "not" }, [test]) : test;
  }

  #betweenInOrLike(start: Token, left: Expression): Expression {
    const reader = this.#reader;
    const word = reader.expectOneOf("BETWEEN", "IN", "LIKE");
    if (word === "IN")
      return this.#node(start, { kind: "in" }, [left, ...inBrackets(reader, () => list(reader, this.expression))]);
    const right = this.concatenation();
    if (word === "LIKE")
      return this.#node(start, { kind: "like", escape: reader.take("ESCAPE") ? string(reader) : null }, [left, right]);
    reader.expect("AND");
    return this.#node(start, { kind: "between" }, [left, right, this.concatenation()]);
  }

  /** Reads operands that are joined by these operators, and nests them from the left. `||` becomes a call of CONCAT. */
  #chain(operators: readonly string[], operand: () => Expression): Expression {
    const reader = this.#reader;
    const start = reader.token;
    let left = operand();
    while (operators.includes(reader.token.key)) {
      const operator = this.#takeChainedOperator();
      const head: Head =
        operator === "||"
          ? { kind: "call", name: "CONCAT" }
          : { kind: "arithmetic", operator: operator as ArithmeticOperator };
      left = this.#node(start, head, [left, operand()]);
    }
    return left;
  }

  /** Consumes an operator, and refuses an expression with too many, whose tree would be too deep. */
  #takeChainedOperator(): string {
    const token = this.#reader.next();
    const chainedMax = operatorsInARowMax / 4;
    this.#chained++;
    if (this.#chained <= chainedMax) return token.key;
    const message = `An expression has more than ${chainedMax} operators. Compute a part of it in a stream of its own.`;
    return this.#reader.refuse(message, token);
  }

  /** Reads an operand with its signs. A minus before a number is a part of the literal. */
  #signed(): Expression {
    const reader = this.#reader;
    const start = reader.token;
    const isSign = start.key === "+" || (start.key === "-" && reader.peek().kind !== "number");
    if (!isSign) return this.#selection();
    const operator = reader.next().key as "+" | "-";
    return this.#node(start, { kind: "sign", operator }, [reader.nested(() => this.#signed())]);
  }

  /** Reads an operand, and the `[index]` and `->field` that follow it. `->*` is left for SELECT to read. */
  #selection(): Expression {
    const reader = this.#reader;
    const start = reader.token;
    let base = reader.as("an expression", () => this.#operand());
    while (reader.token.key === "[" || (reader.token.key === "->" && reader.peek().key !== "*")) {
      const operator = this.#takeChainedOperator();
      if (operator === "->") base = this.#node(start, { kind: "field", name: name(reader) }, [base]);
      else base = this.#node(start, { kind: "subscript" }, [base, this.#readThenExpect("]", this.expression)]);
    }
    return base;
  }

  #readThenExpect<Result>(closing: string, rule: () => Result): Result {
    const result = rule();
    this.#reader.expect(closing);
    return result;
  }

  /** Reads a list that may be empty, and its closing bracket. */
  #items<Item>(closing: string, item: () => Item): Item[] {
    return this.#readThenExpect(closing, () => (this.#reader.is(closing) ? [] : list(this.#reader, item)));
  }

  /** Reads a literal, an expression in brackets, CASE, CAST, a constructor, or what begins with a name. */
  #operand(): Expression {
    const reader = this.#reader;
    const start = reader.token;
    const constant = literal(reader);
    if (constant !== null) return constant;
    if (reader.take("(")) return this.#readThenExpect(")", this.expression);
    if (reader.take("CASE")) return this.#case(start);
    if (reader.takeClause("CAST", "(")) {
      const value = this.#readThenExpect("AS", this.expression);
      return this.#node(start, { kind: "cast", type: this.#readThenExpect(")", () => type(reader)) }, [value]);
    }
    if (reader.take("ARRAY", "[")) return this.#node(start, { kind: "array" }, this.#items("]", this.expression));
    if (reader.take("MAP", "(")) {
      const entries = this.#items(")", () => [this.#readThenExpect(":=", this.expression), this.expression()]);
      return this.#node(start, { kind: "map" }, entries.flat());
    }
    if (reader.take("STRUCT", "(")) {
      const fields = this.#items(
        ")",
        () => [this.#readThenExpect(":=", () => name(reader)), this.expression()] as const,
      );
      const names = fields.map(([field]) => field);
      return this.#node(
        start,
        { kind: "struct", names },
        fields.map(([, value]) => value),
      );
    }
    return this.#nameOrCall(start);
  }

  /** Reads a call, a column with or without its source, or a parameter of an enclosing lambda. */
  #nameOrCall(start: Token): Expression {
    const reader = this.#reader;
    const first = name(reader);
    if (reader.token.key === "(") return this.#call(start, first.toUpperCase());
    if (reader.token.key === "." && reader.take("."))
      return this.#node(start, { kind: "column", source: first, name: name(reader) });
    if (this.#parameters.includes(first)) return this.#node(start, { kind: "parameter", name: first });
    return this.#node(start, { kind: "column", source: null, name: first });
  }

  #case(start: Token): Expression {
    const reader = this.#reader;
    if (reader.token.key !== "WHEN")
      reader.refuse(
        "CASE must be followed by WHEN. Write CASE WHEN x = 1 THEN … instead of CASE x WHEN 1 THEN ….",
        start,
      );
    const args: Expression[] = [];
    while (reader.take("WHEN")) args.push(this.#readThenExpect("THEN", this.expression), this.expression());
    if (reader.take("ELSE")) args.push(this.expression());
    reader.expect("END");
    return this.#node(start, { kind: "case" }, args);
  }

  /** Reads the arguments of a call. `F(*)` has none, and those in `withUnit` may begin with a word such as DAYS. */
  #call(start: Token, functionName: string): Expression {
    const reader = this.#reader;
    reader.expect("(");
    if (reader.token.key === "DISTINCT")
      reader.refuse("A function has no DISTINCT. Use COUNT_DISTINCT, COLLECT_SET or ARRAY_DISTINCT.", reader.token);
    const args = reader.take("*", ")") ? [] : this.#items(")", () => this.#argument(withUnit.has(functionName)));
    return this.#node(start, { kind: "call", name: functionName }, args);
  }

  /**
   * Reads an argument of a call: an expression, a lambda or, in the first place and with `mayBeUnit`, a word such as
   * DAYS.
   */
  #argument(mayBeUnit: boolean): Expression {
    const reader = this.#reader;
    const start = reader.token;
    // A word is a unit only if it is the whole first argument, that is, if it stands between `(` and `,`.
    const unit = mayBeUnit && reader.peek(-1).key === "(" && reader.peek().key === "," && unitOf(start.key);
    if (unit) return this.#node(reader.next(), { kind: "unit", unit });
    if (!this.#isLambda()) return this.expression();
    const ownParameters = start.key === "(" ? inBrackets(reader, () => list(reader, name)) : [name(reader)];
    reader.expect("=>");
    const outerParameters = this.#parameters;
    const repeated = ownParameters.find(
      (each, index) => outerParameters.includes(each) || ownParameters.indexOf(each) < index,
    );
    if (repeated !== undefined) reader.refuse(`${repeated} is already a lambda's parameter. Use another name.`, start);
    this.#parameters = [...outerParameters, ...ownParameters];
    const body = this.expression();
    this.#parameters = outerParameters;
    return this.#node(start, { kind: "lambda", parameters: ownParameters }, [body]);
  }

  /** Looks ahead for `x =>` or `(x, y) =>`, without consuming anything. */
  #isLambda(): boolean {
    const reader = this.#reader;
    if (reader.token.key !== "(") return reader.peek().key === "=>";
    let distance = 1;
    while (reader.isName(distance) && reader.peek(distance + 1).key === ",") distance += 2;
    return reader.peek(distance + 1).key === ")" && reader.peek(distance + 2).key === "=>";
  }
}
