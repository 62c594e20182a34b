// Reads the rules of a schema. ENCRYPT rules are executed. A schema with any other rule is refused, because the rule
// would change or check its records.

import { type FailureClass, failureClassOf, withFailureClass } from "@blumfeld/core/base";
import { type Algorithm, algorithmOf, algorithms } from "../../keys/key-record.ts";
import type { SchemaRule, StoredSchema } from "../registry-client.ts";

export type Direction = "write" | "read";

/** Thrown if a schema has a rule that cannot be executed. */
export class RuleError extends Error {
  override readonly name = "RuleError";

  /** A rule that cannot be followed stops all records of its schema. */
  get failureClass(): FailureClass {
    return failureClassOf(this.cause, "configuration");
  }
}

export interface EncryptRule {
  readonly direction: Direction;
  /** Empty: the rule is for all fields. */
  readonly tags: readonly string[];
  readonly kekName: string;
  readonly kmsType: string | undefined;
  readonly kmsKeyId: string | undefined;
  readonly algorithm: Algorithm;
  /** After how long a writer replaces the data key. 0: never, and ciphertexts do not name their key's version. */
  readonly expiryMs: number;
  /** Whether a reader that cannot decrypt gets the ciphertext. A writer never passes clear text on. */
  readonly passesCiphertext: boolean;
  /** The error for a problem, which completes the sentence "its rule NAME …". */
  refusal(problem: string, cause?: unknown): RuleError;
}

const dayMs = 24 * 60 * 60 * 1000;

/** The enabled rules for a direction, in the order of execution. Throws a RuleError if one cannot be executed. */
export function encryptRulesOf({ metadata, rules }: StoredSchema, direction: Direction): EncryptRule[] {
  const modes = [direction.toUpperCase(), "WRITEREAD"];
  const enabled = rules.filter((rule) => rule.disabled !== true && modes.includes(modeOf(rule)));
  // As in Confluent's clients, only the first of several rules for the same tags counts.
  const keyOf = (rule: SchemaRule) => JSON.stringify([rule.type, modeOf(rule), [...(rule.tags ?? [])].sort()]);
  const found = enabled
    .filter((rule, index) => !rule.tags?.length || enabled.findIndex((one) => keyOf(one) === keyOf(rule)) === index)
    .map((rule) => encryptRuleOf(rule, { ...metadata?.properties, ...rule.params }, direction));
  return direction === "write" ? found : found.reverse();
}

/** For readers that never decrypt: throws a RuleError unless the schema's rules allow them to show ciphertext. */
export function refuseRules(stored: StoredSchema, direction: "read"): void {
  const rule = encryptRulesOf(stored, direction).find(({ passesCiphertext }) => !passesCiphertext);
  if (rule === undefined) return;
  const refusal = rule.refusal(
    'encrypts fields, which this service does not decrypt. Use a client with the key, or set the rule\'s onFailure to "ERROR,NONE" to get the ciphertext',
  );
  throw withFailureClass(refusal, "record");
}

const modeOf = ({ mode }: SchemaRule): string => (mode ?? "WRITEREAD").toUpperCase();

function encryptRuleOf(rule: SchemaRule, params: Readonly<Record<string, string>>, direction: Direction): EncryptRule {
  const start = `messages of this schema cannot be ${direction === "write" ? "written" : "read"}: its rule ${rule.name} (${rule.type ?? "?"})`;
  const refusal = (problem: string, cause?: unknown) => new RuleError(`${start} ${problem}`, { cause });
  // No setting of a reader helps with the schema that a record names, so the reader must be able to skip the record.
  const unsupported = (problem: string) =>
    withFailureClass(refusal(problem), direction === "read" ? "record" : "configuration");
  if (rule.type?.toUpperCase() !== "ENCRYPT" || (rule.kind ?? "TRANSFORM") !== "TRANSFORM")
    throw unsupported(
      "is not supported. Use a client that executes rules, or a version of the schema without the rule",
    );
  const actionOf = (actions: string | undefined) =>
    actions
      ?.split(",")
      .at(direction === "write" ? 0 : -1)
      ?.trim();
  if ((actionOf(rule.onSuccess) || "NONE") !== "NONE")
    throw unsupported(`is not supported with onSuccess=${rule.onSuccess}`);
  const kekName = params["encrypt.kek.name"];
  if (!kekName) throw unsupported("is not supported without the parameter encrypt.kek.name");
  const { "encrypt.dek.algorithm": given = "AES256_GCM", "encrypt.dek.expiry.days": days = "0" } = params;
  const algorithm = algorithmOf(given);
  if (algorithm === null) throw unsupported(`has encrypt.dek.algorithm=${given}. Use ${algorithms.join(", ")}`);
  if (!/^\d+$/.test(days)) throw unsupported(`has encrypt.dek.expiry.days=${days}. Use an integer, or 0 for never`);
  return {
    direction,
    tags: rule.tags ?? [],
    kekName,
    kmsType: params["encrypt.kms.type"] || undefined,
    kmsKeyId: params["encrypt.kms.key.id"] || undefined,
    algorithm,
    expiryMs: Number(days) * dayMs,
    passesCiphertext: direction === "read" && actionOf(rule.onFailure) === "NONE",
    refusal,
  };
}
