// What SET, UNSET, DEFINE and UNDEFINE change. A server has no sessions: each request brings its own.
import { type Properties, type QuerySettings, querySettingsOf } from "../base/query-settings.ts";
import { parseIn, type ScriptStatement, type Variables } from "../syntax/script.ts";
import type { Statement } from "../syntax/statements.ts";

const without = (values: Properties, isGone: (name: string) => boolean): Properties =>
  Object.fromEntries(Object.entries(values).filter(([name]) => !isGone(name)));

/** A session never changes: a statement gives a new one. */
export class Session {
  /** The server's own values of the query settings. */
  readonly defaults: Properties;
  readonly properties: Properties;
  readonly variables: Variables;
  readonly settings: QuerySettings;

  /** Throws an SqlError if a setting has an invalid value. */
  constructor(defaults: Properties, properties: Properties = {}, variables: Variables = {}) {
    this.defaults = defaults;
    this.properties = properties;
    this.variables = variables;
    this.settings = querySettingsOf(defaults, properties);
  }

  /** Parses a statement with the session's variables, unless their substitution is switched off. */
  parse(part: ScriptStatement): Statement {
    return parseIn(part, this.settings.get("ksql.variable.substitution.enable") ? this.variables : null);
  }

  /** The session after a statement. Null if the statement is not about the session. */
  with(statement: Statement): Session | null {
    const { defaults, properties, variables } = this;
    const variablesWithout = (removed: string) =>
      without(variables, (name) => name.toUpperCase() === removed.toUpperCase());
    switch (statement.kind) {
      case "set":
        return new Session(defaults, { ...properties, [statement.name]: statement.value }, variables);
      case "unset":
        return new Session(
          defaults,
          without(properties, (name) => name === statement.name),
          variables,
        );
      case "define":
        return new Session(defaults, properties, {
          ...variablesWithout(statement.name),
          [statement.name]: statement.value,
        });
      case "undefine":
        return new Session(defaults, properties, variablesWithout(statement.name));
      default:
        return null;
    }
  }
}
