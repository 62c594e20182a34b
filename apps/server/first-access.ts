// The SCRAM users and ACLs that a new cluster starts with, as metadata records. Without them nobody could log in to create the first user.
import { pbkdf2Sync } from "node:crypto";
import { type Random, randomUuid } from "@blumfeld/core/base";
import {
  scramCredentialRecord,
  scramIterationsMax,
  scramIterationsMin,
  scramMechanismCode,
} from "@blumfeld/core/controller";
import type { MetadataRecordInit } from "@blumfeld/core/protocol";
import {
  type AclOperation,
  AclPattern,
  AclPermission,
  everyHost,
  type ResourceType,
  type ScramMechanism,
  scramMechanisms,
} from "@blumfeld/core/security";
import { StartRefused } from "./base/start-refused.ts";

export interface ScramUserSpecification {
  readonly name: string;
  readonly mechanism: ScramMechanism;
  /** The password, or the salted password that SCRAM derives from it. */
  readonly secret: { readonly password: string } | { readonly saltedPassword: Buffer };
  /** The salt with which SCRAM derives the salted password. Default: a random one. */
  readonly salt?: Buffer;
  /** The number of SCRAM iterations, from 4,096 to 16,384. Default 4,096. */
  readonly iterations?: number;
}

/** An ACL that allows or denies a principal one operation on a resource. */
export interface FirstRight {
  /** The user who gets the right, for example `User:alice`. */
  readonly principal: string;
  readonly resourceType: ResourceType;
  readonly resourceName: string;
  readonly operation: AclOperation;
  /** Whether the entry is about all names that begin with `resourceName`. Default false. */
  readonly isPrefix?: boolean;
  /** Whether the entry denies the operation. Default false. */
  readonly isDenied?: boolean;
}

export interface FirstAccess {
  readonly users?: readonly ScramUserSpecification[];
  readonly rights?: readonly FirstRight[];
}

const saltBytes = 26;

export function firstAccessRecords(access: FirstAccess, random: Random): readonly MetadataRecordInit[] {
  const users = (access.users ?? []).map((user) => scramCredentialRecord(upsertionOf(user, random)));
  const rights = (access.rights ?? []).map(
    ({ isDenied, isPrefix, ...right }): MetadataRecordInit => ({
      type: "AccessControlEntryRecord",
      version: 0,
      value: {
        ...right,
        id: randomUuid(random),
        patternType: isPrefix === true ? AclPattern.Prefixed : AclPattern.Literal,
        host: everyHost,
        permissionType: isDenied === true ? AclPermission.Deny : AclPermission.Allow,
      },
    }),
  );
  return [...users, ...rights];
}

/** The user as AlterUserScramCredentials takes it. */
export function upsertionOf(user: ScramUserSpecification, random: Random) {
  const { iterations = scramIterationsMin, mechanism, name, salt = random.bytes(saltBytes), secret } = user;
  const saltedPassword =
    "saltedPassword" in secret ? secret.saltedPassword : stretched(secret.password, salt, iterations, mechanism);
  return { name, mechanism: scramMechanismCode[mechanism], salt, iterations, saltedPassword };
}

function stretched(password: string, salt: Buffer, iterations: number, mechanism: ScramMechanism): Buffer {
  const digest = scramMechanisms[mechanism];
  return pbkdf2Sync(password, salt, iterations, digest === "sha256" ? 32 : 64, digest);
}

const form = "SCRAM-SHA-512=[name=alice,password=…]";
const keys = ["name", "password", "iterations", "salt", "saltedpassword"] as const;

/**
 * Parses the argument of --add-scram in the form of Kafka's storage tool. Throws StartRefused if the argument is wrong. The error's message never contains a
 * secret.
 */
export function parseScramUser(text: string): ScramUserSpecification {
  const [, mechanism, inner] = /^\s*([^=]+)=\s*\[(.*)\]\s*$/s.exec(text) ?? [];
  if (mechanism === undefined || !Object.hasOwn(scramMechanisms, mechanism))
    throw wrong(
      "does not have the form mechanism=[…]",
      `write it as ${form}; the mechanisms are ${Object.keys(scramMechanisms)}`,
    );
  const values = new Map<string, string>();
  for (const part of partsOf(inner!)) {
    const at = part.indexOf("=");
    const key = part.slice(0, Math.max(at, 0)).trim();
    if (!keys.some((known) => known === key) || values.has(key))
      throw wrong(`has an entry that is not one of ${keys.join(", ")}, or that appears twice`, `write it as ${form}`);
    values.set(key, unquoted(part.slice(at + 1).trim()));
  }
  const iterations = Number(values.get("iterations") ?? scramIterationsMin);
  if (!Number.isInteger(iterations) || iterations < scramIterationsMin || iterations > scramIterationsMax)
    throw wrong(`has iterations=${values.get("iterations")}`, `use ${scramIterationsMin} to ${scramIterationsMax}`);
  return { ...whoAndSecret(values), mechanism: mechanism as ScramMechanism, iterations };
}

function whoAndSecret(values: ReadonlyMap<string, string>): Pick<ScramUserSpecification, "name" | "secret" | "salt"> {
  const [name, password, salt, salted] = ["name", "password", "salt", "saltedpassword"].map((key) => values.get(key));
  if (name === undefined || name === "") throw wrong("has no name", `write it as ${form}`);
  if ((password === undefined) === (salted === undefined))
    throw wrong(`of ${name} needs either a password or a saltedpassword`, `write it as ${form}`);
  if (salted !== undefined && salt === undefined)
    throw wrong(`of ${name} has a saltedpassword without a salt`, "add salt=… in base64");
  const secret = password === undefined ? { saltedPassword: Buffer.from(salted!, "base64") } : { password };
  return { name, secret, ...(salt === undefined ? {} : { salt: Buffer.from(salt, "base64") }) };
}

/** Splits at commas that are not inside quotes. */
function partsOf(text: string): string[] {
  return text.match(/(?:"(?:[^"\\]|\\.)*"|[^,"])+/g) ?? [];
}

function unquoted(text: string): string {
  return /^".*"$/s.test(text) ? text.slice(1, -1).replace(/\\(.)/g, "$1") : text;
}

function wrong(problem: string, nextStep: string): StartRefused {
  return new StartRefused("unsupported", `--add-scram ${problem}`, nextStep);
}
