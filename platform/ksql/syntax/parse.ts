// Reads a statement, by recursive descent. Each rule of the grammar is a function that is named after what it reads.
// In all files of this folder, `reader.is` only looks at the next tokens, `reader.take` consumes them if they match,
// `reader.expect` demands them, and `reader.misfit` throws a syntax error that lists what could have come instead.
import { type LexerOptions, nameValue, Reader } from "@blumfeld/sql/reading";
import { alter, assignment, create, declaration, deletion, drop, insert, options, rowValues } from "./definitions.ts";
import { ksqlDialect } from "./dialect.ts";
import { expression } from "./expressions.ts";
import { duration, isString, name, string } from "./parts.ts";
import { query } from "./queries.ts";
import type { Listed, Statement, StatementBody } from "./statements.ts";
import type { Expression, TypeNode } from "./tree.ts";
import { type } from "./types.ts";

/** Parses one statement, with or without its semicolon. `origin` is its place in a script. Throws an SqlError. */
export const parseStatement = (text: string, origin?: LexerOptions["origin"]): Statement =>
  parseWhole(text, statement, origin);
export const parseExpression = (text: string): Expression => parseWhole(text, expression);
/** The milliseconds of a duration such as `10 SECONDS`. */
export const parseDuration = (text: string): number => parseWhole(text, duration);
export const parseType = (text: string): TypeNode => parseWhole(text, type);

/** Applies a rule to a string, of which nothing but a semicolon may be left. */
function parseWhole<Node>(text: string, rule: (reader: Reader) => Node, origin?: LexerOptions["origin"]): Node {
  const whole = (reader: Reader) => {
    const node = rule(reader);
    reader.take(";");
    return reader.isAtEnd() ? node : reader.misfit();
  };
  return Reader.read(text, whole, { dialect: ksqlDialect, origin });
}

/** Returns the rule for what follows TERMINATE, PAUSE or RESUME: a query's id, or ALL. */
const queryControl = (kind: "terminate" | "pause" | "resume") => (reader: Reader) => ({
  kind,
  queryId: reader.take("ALL") ? null : name(reader),
});

function resume(reader: Reader): StatementBody {
  const body = queryControl("resume")(reader);
  return body.queryId !== null && reader.take("SKIP") ? { ...body, skip: string(reader) } : body;
}

/** The rule for the rest of a statement, by its first word. */
const rules: Readonly<Record<string, (reader: Reader) => StatementBody>> = {
  CREATE: create,
  INSERT: insert,
  SHOW: show,
  DESCRIBE: describe,
  DROP: drop,
  ALTER: alter,
  DELETE: deletion,
  EXPLAIN: explain,
  PRINT: print,
  SET: (reader) => ({ kind: "set", ...assignment(reader, string) }),
  TERMINATE: queryControl("terminate"),
  PAUSE: queryControl("pause"),
  RESUME: resume,
  UNSET: (reader) => ({ kind: "unset", name: string(reader) }),
  DEFINE: (reader) => ({ kind: "define", ...assignment(reader, variableName) }),
  UNDEFINE: (reader) => ({ kind: "undefine", name: variableName(reader) }),
  ASSERT: assertion,
  LIST: show,
};

function statement(reader: Reader): Statement {
  const start = reader.token;
  const body: StatementBody = reader.is("SELECT")
    ? { kind: "query", query: query(reader) }
    : rules[reader.expectOneOf(...Object.keys(rules))]!(reader);
  return { ...body, text: `${reader.textFrom(start)};`, at: reader.placeFrom(start) };
}

const variableName = (reader: Reader): string => nameValue(reader.name().token);

/** Topics and subjects keep their case, also without quotes. */
const resourceName = (reader: Reader): string => (isString(reader) ? string(reader) : variableName(reader));

const extendable: readonly Listed[] = ["STREAMS", "TABLES", "QUERIES", "TOPICS", "ALL TOPICS"];
const listable: readonly Listed[] = [
  ...extendable,
  "FUNCTIONS",
  "TYPES",
  "PROPERTIES",
  "VARIABLES",
  "CONNECTORS",
  "SOURCE CONNECTORS",
  "SINK CONNECTORS",
  "CONNECTOR PLUGINS",
];

function show(reader: Reader): StatementBody {
  const listed = listable.find((words) => reader.take(...words.split(" "))) ?? reader.misfit();
  return { kind: "show", listed, isExtended: extendable.includes(listed) && reader.take("EXTENDED") };
}

function describe(reader: Reader): StatementBody {
  if (reader.take("CONNECTOR")) return { kind: "describeConnector", name: name(reader) };
  // FUNCTION is not reserved. Unless another name follows, it is itself the name of a stream or a table.
  if (reader.isName(1) && reader.take("FUNCTION"))
    return { kind: "describeFunction", name: name(reader).toUpperCase() };
  if (reader.isOneOf("STREAMS", "TABLES")) {
    const listed = reader.next().key === "STREAMS" ? "STREAM" : "TABLE";
    return { kind: "describeAll", type: listed, isExtended: reader.take("EXTENDED") };
  }
  // Older versions of ksqlDB have EXTENDED before the name.
  const isExtended = reader.take("EXTENDED");
  return { kind: "describe", name: name(reader), isExtended: isExtended || reader.take("EXTENDED") };
}

function explain(reader: Reader): StatementBody {
  if (reader.isOneOf("SELECT", "CREATE", "INSERT")) return { kind: "explain", statement: statement(reader) };
  return { kind: "explainQuery", queryId: name(reader) };
}

function print(reader: Reader): StatementBody {
  const topic = resourceName(reader);
  const isFromBeginning = reader.takeClause("FROM", "BEGINNING");
  const positive = (clause: string) => {
    const at = reader.token;
    const number = reader.wholeNumber();
    if (number === 0) reader.refuse(`${clause} is 0: it must be at least 1.`, at);
    return number;
  };
  const interval = reader.take("INTERVAL") || reader.take("SAMPLE") ? positive("INTERVAL") : 1;
  return { kind: "print", topic, isFromBeginning, interval, limit: reader.take("LIMIT") ? positive("LIMIT") : null };
}

/** Reads what follows ASSERT. */
function assertion(reader: Reader): StatementBody {
  if (reader.take("VALUES")) return { kind: "assertValues", ...rowValues(reader, "VALUES") };
  if (reader.takeClause("NULL", "VALUES")) return { kind: "assertTombstone", ...rowValues(reader, "KEY") };
  if (reader.isOneOf("STREAM", "TABLE"))
    return { kind: "assertSource", ...declaration(reader, reader.expectOneOf("STREAM", "TABLE")) };
  const exists = !reader.takeClause("NOT", "EXISTS");
  const timeoutMs = () => (reader.take("TIMEOUT") ? duration(reader) : null);
  if (reader.expectOneOf("TOPIC", "SCHEMA") === "TOPIC")
    return {
      kind: "assertTopic",
      exists,
      topic: resourceName(reader),
      options: options(reader),
      timeoutMs: timeoutMs(),
    };
  if (!reader.isOneOf("SUBJECT", "ID")) reader.misfit();
  const subject = reader.take("SUBJECT") ? resourceName(reader) : null;
  const id = reader.take("ID") ? reader.wholeNumber() : null;
  return { kind: "assertSchema", exists, subject, id, timeoutMs: timeoutMs() };
}
