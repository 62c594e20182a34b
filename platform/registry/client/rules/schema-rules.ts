// Executes the rules of a registered schema on encoded records. Every writer and reader of registered schemas asks here
// before it uses one, because a field that is to be encrypted would otherwise be stored as clear text.
import type { Clock } from "@blumfeld/core/base";
import { systemClock } from "@blumfeld/host/process";
import type { FieldChange, FieldChoice, FieldRewriter, Schema } from "@blumfeld/schemas";
import { readIndexes } from "../framing.ts";
import type { RegistryClient, StoredSchema } from "../registry-client.ts";
import { DataKeys } from "./data-keys.ts";
import { type Direction, type EncryptRule, encryptRulesOf } from "./encrypt-rules.ts";
import { decryptor, encryptor, type FieldCipher } from "./field-ciphers.ts";
import { patternOf } from "./path-pattern.ts";

/** Where a record's payload is. `start`: after the schema's id. `headerRest`: as in `Framed`. */
type Body = [bytes: Buffer, start: number, headerRest?: Buffer | null];

export interface RecordRules {
  /** For readers: fetches the keys that a record needs. Null if they are there. */
  prepare(...body: Body): Promise<void> | null;
  /** Returns the bytes with their fields encrypted or decrypted. What stands before the payload stays. */
  apply(...body: Body): Buffer;
}

export interface RuleUse {
  /** The subject whose data keys are used. */
  readonly subject: string;
  readonly direction: Direction;
  /**
   * Whether the process is the user's own program. If not, it is a service, which encrypts with its own keys for
   * everybody, but decrypts with them only if its operator allows that.
   */
  readonly isOwnProgram?: boolean;
  readonly clock?: Pick<Clock, "wallMs">;
}

/** How many of a subject's versions are searched for tags that a schema has lost. */
const searchedVersionsMax = 100;

/** Null if there is nothing to execute. Throws, or rejects, with a RuleError if a rule cannot be executed. */
export function rulesFor(
  client: RegistryClient,
  stored: StoredSchema,
  use: RuleUse,
): Promise<RecordRules | null> | null {
  const rules = encryptRulesOf(stored, use.direction);
  return rules.length === 0 ? null : opened(client, stored, rules, use);
}

async function opened(
  client: RegistryClient,
  stored: StoredSchema,
  rules: readonly EncryptRule[],
  { clock = systemClock, direction, isOwnProgram = false, subject }: RuleUse,
): Promise<RecordRules | null> {
  const usesProcessKeys = isOwnProgram || direction === "write" || process.env.BLUMFELD_DECRYPT_FIELDS === "true";
  const steps: { readonly rewriter: FieldRewriter; readonly cipher: FieldCipher }[] = [];
  for (const rule of rules) {
    const rewriter = await rewriterOf(client, stored, rule);
    const unfit = rewriter.fields.find(({ obstacle }) => obstacle !== null);
    if (direction === "write" && unfit !== undefined)
      throw rule.refusal(
        `encrypts strings and bytes, but ${unfit.path} ${unfit.obstacle}. Change its type or its tags`,
      );
    if (!rewriter.fields.some(({ isChosen }) => isChosen)) {
      if (direction === "write") await refuseLostTags(client, stored, rule, subject, rewriter);
      continue;
    }
    const keys = new DataKeys(client, rule, subject, usesProcessKeys);
    steps.push({ rewriter, cipher: await (direction === "write" ? encryptor : decryptor)(rule, keys, clock) });
  }
  if (steps.length === 0) return null;
  const rewritten = (rewriter: FieldRewriter, change: FieldChange, ...[bytes, start, headerRest]: Body): Buffer => {
    const { end, indexes } = stored.type === "PROTOBUF" ? readIndexes(headerRest ?? bytes.subarray(start)) : noIndexes;
    const payloadAt = headerRest ? start : start + end;
    const payload = rewriter.rewrite(bytes.subarray(payloadAt), change, { indexes, addsEmpty: direction === "write" });
    return payloadAt === 0 ? payload : Buffer.concat([bytes.subarray(0, payloadAt), payload]);
  };
  const prepare = (from: number, ...[given, ...place]: Body): Promise<void> | null => {
    let bytes = given;
    for (const [index, { cipher, rewriter }] of steps.entries()) {
      const missing = index < from ? null : cipher.prepare((look) => rewritten(rewriter, look, bytes, ...place));
      // The record's memory may be used again meanwhile.
      const kept = missing === null ? given : Buffer.from(given);
      if (missing !== null) return missing.then(() => prepare(index + 1, kept, ...place) ?? undefined);
      // Several rules may encrypt the same field, one after the other.
      if (index < steps.length - 1) bytes = rewritten(rewriter, cipher.change, bytes, ...place);
    }
    return null;
  };
  return {
    prepare(...body) {
      try {
        return prepare(0, ...body);
      } catch {
        // The record is damaged. `apply` throws the same error, at the point where readers handle bad records.
        return null;
      }
    },
    apply: (given, ...place) =>
      steps.reduce((bytes, { cipher, rewriter }) => rewritten(rewriter, cipher.change, bytes, ...place), given),
  };
}

const noIndexes = { end: 0, indexes: [] };

async function rewriterOf(client: RegistryClient, stored: StoredSchema, rule: EncryptRule): Promise<FieldRewriter> {
  // The code for the schema formats takes much memory, so services load it only when they need it.
  const { fieldRewriter, schemaFormats } = await import("@blumfeld/schemas");
  const references = await client.resolve(stored.references);
  const schema: Schema = schemaFormats[stored.type].parse(stored.text, references, { isNew: false });
  const patterns = taggedPaths(stored, rule).map(patternOf);
  const choice: FieldChoice = (path, tags) =>
    rule.tags.length === 0 || tags.some((tag) => rule.tags.includes(tag)) || patterns.some((one) => one.test(path));
  return fieldRewriter(schema, choice);
}

/** The paths to which the schema's metadata gives a tag of the rule. */
const taggedPaths = ({ metadata }: StoredSchema, rule: EncryptRule): string[] =>
  Object.entries(metadata?.tags ?? {}).flatMap(([path, tags]) =>
    tags.some((tag) => rule.tags.includes(tag)) ? [path] : [],
  );

/**
 * A new version inherits the rules of the one before, but not the tags in its text. A schema that SQL or a converter has
 * made from its data would so be written in clear text.
 */
async function refuseLostTags(
  client: RegistryClient,
  stored: StoredSchema,
  rule: EncryptRule,
  subject: string,
  { fields }: FieldRewriter,
): Promise<void> {
  const nameOf = (path: string): string => path.slice(path.lastIndexOf(".") + 1).toLowerCase();
  const names = new Set(fields.map(({ path }) => nameOf(path)));
  const refuseAny = (paths: readonly string[]): void => {
    const lost = paths.find((path) => names.has(nameOf(path)));
    if (lost !== undefined)
      throw rule.refusal(
        `encrypts ${lost} in ${subject}, but the field of that name has no tag in this schema. Write with the tagged schema, or remove the rule`,
      );
  };
  refuseAny(taggedPaths(stored, rule));
  for (const version of (await client.versions(subject)).slice(-searchedVersionsMax).reverse()) {
    const { fields: others } = await rewriterOf(client, await client.version(subject, version), rule);
    refuseAny(others.flatMap(({ isChosen, path }) => (isChosen ? [path] : [])));
  }
}
