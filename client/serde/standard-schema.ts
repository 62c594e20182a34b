// Checks values with a schema of any library that implements Standard Schema, such as Zod, Valibot or ArkType.
import { withFailureClass } from "@blumfeld/core/base";

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type Outcome<Value> = { readonly value: Value; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/** A schema of a library that implements version 1 of Standard Schema. */
export interface StandardSchema<Value> {
  readonly "~standard": {
    readonly version: 1;
    readonly validate: (value: unknown) => Outcome<Value> | Promise<Outcome<Value>>;
  };
}

/** A schema that also declares the type of its input. */
export type SchemaWithInput<Value, Input> = StandardSchema<Value> & {
  readonly "~standard": { readonly types?: { readonly input: Input } | undefined };
};

/** What may be written with a schema: its input, in which a field with a default is optional, and its output. */
export type Writable<Value, Input> = unknown extends Input ? Value : [Value] extends [Input] ? Input : Input | Value;

/** Tells the compiler which values a serde or a topic takes. The property never exists. */
export interface Takes<Written> {
  readonly "~written"?: { readonly value: Written };
}

const shownIssuesMax = 5;

/** Returns the schema's output for the value, or throws an error that names the invalid fields. */
export function validated<Value>(schema: StandardSchema<Value>, value: unknown): Value {
  const outcome = schema["~standard"].validate(value);
  if ("then" in outcome) {
    // The error below replaces the promise's own, which would otherwise end the process.
    outcome.catch(() => {});
    const message = "the schema has returned a promise; remove its asynchronous checks, and those that throw";
    throw withFailureClass(new TypeError(message), "configuration");
  }
  if (outcome.issues === undefined) return outcome.value;
  throw new TypeError([...outcome.issues].slice(0, shownIssuesMax).map(issueText).join("; "));
}

function issueText({ message, path = [] }: Issue): string {
  const names = Array.from(path, (step) => String(typeof step === "object" ? step.key : step));
  return names.length === 0 ? message : `${names.join(".")}: ${message}`;
}
