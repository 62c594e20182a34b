// The check that every writer and reader of registered schemas makes before it uses one. A schema's rules change or
// check records, for example by encrypting a field. Nothing here executes rules, so such a schema is refused.
import type { StoredSchema } from "./registry-client.ts";

/** Thrown for a schema with a rule that would have to be executed. */
export class RuleError extends Error {
  override readonly name = "RuleError";
}

/** Throws a RuleError if the schema has an enabled rule for this direction. A rule without a mode is for both. */
export function refuseRules({ rules }: Pick<StoredSchema, "rules">, direction: "write" | "read"): void {
  const modes = [direction.toUpperCase(), "WRITEREAD"];
  const rule = rules.find(
    ({ disabled, mode }) => disabled !== true && modes.includes((mode ?? "WRITEREAD").toUpperCase()),
  );
  if (rule === undefined) return;
  throw new RuleError(
    `messages of this schema cannot be ${direction === "write" ? "written" : "read"}: its rule ${rule.name} (${rule.type ?? "?"}) is not supported. Use a client that executes rules, or a version of the schema without the rule`,
  );
}
