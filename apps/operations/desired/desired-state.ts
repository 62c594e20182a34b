// The desired state of a cluster, read from a YAML file. Resources that the file does not name are ignored, and only those that it calls absent are deleted.

import { mebibyte } from "@blumfeld/core/base";
import { hiddenSettings } from "@blumfeld/core/model";
import { parseDocument, visit } from "yaml";
import { memberPrincipal, type Team } from "../access/team.ts";
import { OperationFailure } from "../base/failure.ts";

/** Settings by name. Null means that the resource must have no value of its own, so that the cluster's value applies. */
export type Settings = Readonly<Record<string, string | null>>;

export interface DesiredTopic {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs: Settings;
}

export interface DesiredQuota {
  /** The user, client id or IP address that the quota is for. Null: the default quota, which applies to all that have none of their own. */
  readonly entity: { readonly user?: string | null; readonly clientId?: string | null; readonly ip?: string | null };
  readonly values: Readonly<Record<string, number | null>>;
}

export interface DesiredUser {
  readonly mechanism: "SCRAM-SHA-256" | "SCRAM-SHA-512";
  /** The environment variable with the password. The file itself contains no password, because it may be under version control. */
  readonly passwordVariable: string;
}

/** A connector's settings, or the file that has them. */
export type DesiredConnector = { readonly file: string } | { readonly config: Readonly<Record<string, string>> };

/** The options of `blum lake add TOPIC`. */
export interface DesiredTable {
  readonly table?: string;
  readonly key?: string;
  readonly append?: boolean;
  readonly partitionBy?: string;
  readonly interval?: string;
  readonly format?: string;
  readonly set: Settings;
}

export type Absent = "absent";

export interface DesiredState {
  /** The name with which the project marks what it makes. Missing if the file gives none. */
  readonly name?: string;
  readonly topics: ReadonlyMap<string, DesiredTopic | Absent>;
  /** The settings of each broker by its id. Those under the key "default" apply to all brokers. */
  readonly brokers: ReadonlyMap<string, Settings>;
  readonly groups: ReadonlyMap<string, Settings>;
  /** The ACLs in the form that `blum acl add` takes: `allow User:alice read,describe topic:orders`. */
  readonly acls: readonly string[];
  readonly absentAcls: readonly string[];
  readonly quotas: readonly DesiredQuota[];
  readonly users: ReadonlyMap<string, DesiredUser | Absent>;
  /** A team is made exactly as the file has it: members that the file does not list leave the team. */
  readonly teams: ReadonlyMap<string, Partial<Team> | Absent>;
  /** Schema files, and folders of them. */
  readonly schemas: readonly string[];
  readonly connectors: ReadonlyMap<string, DesiredConnector | Absent>;
  /** The database URL of each outbox relay, or "absent", by the name of its connector. */
  readonly outbox: ReadonlyMap<string, string>;
  /** Script files, in the order in which they are applied. */
  readonly ksql: readonly string[];
  readonly sql: readonly string[];
  /** Lake tables, by their topics. */
  readonly lake: ReadonlyMap<string, DesiredTable>;
  /** The programs that `blum start --apply` runs, each with its arguments. */
  readonly workers: ReadonlyMap<string, readonly string[]>;
}

const sections = [
  "topics",
  "brokers",
  "groups",
  "acls",
  "absentAcls",
  "quotas",
  "users",
  "teams",
  "schemas",
  "connectors",
  "outbox",
  "ksql",
  "sql",
  "lake",
  "workers",
  "name",
] as const;
const entityNames = ["user", "clientId", "ip"] as const;
const fileBytesMax = 16 * mebibyte;

/** Parses the YAML text. If it is not a valid desired state, throws an OperationFailure that says where in the file the problem is. */
export function parseDesiredState(text: string, file: string): DesiredState {
  const fail = (problem: string): never => {
    throw new OperationFailure(`${file}: ${problem}`, "docs/apps/projects.md shows what such a file holds", {
      isInvalidInput: true,
    });
  };
  if (text.length > fileBytesMax) fail(`${text.length} characters are more than ${fileBytesMax}`);
  // The YAML parser limits how far aliases expand, so a small file cannot use up the memory.
  const document = parseDocument(text, { uniqueKeys: true, schema: "core" });
  const [problem] = document.errors;
  if (problem !== undefined) fail(problem.message);
  // Keep the text of scalars: as numbers, version 3.10 would become 3.1, the topic 007 would become 7, and long ids would lose digits.
  visit(document, {
    Scalar(_key, node) {
      const isPlain = typeof node.value === "number" && /^[-+]?[\d.]+$/.test(node.source ?? "");
      if (isPlain && String(node.value) !== node.source) node.value = node.source;
    },
  });
  const reader = new Reader(fail);
  const root = reader.record(document.toJS({ maxAliasCount: 100 }) ?? {}, "the file", sections);
  const { name } = root;
  if (name !== undefined && (typeof name !== "string" || !/^[\w./-]{1,200}$/.test(name)))
    fail(
      `name is ${JSON.stringify(name)}, and should be a word of up to 200 letters, digits and the characters _ . / -`,
    );
  return {
    ...(typeof name === "string" && { name }),
    topics: reader.each(root.topics, "topics", (value, at) => (value === "absent" ? value : reader.topic(value, at))),
    brokers: reader.each(root.brokers, "brokers", (value, at) => reader.settings(value, at)),
    groups: reader.each(root.groups, "groups", (value, at) => reader.settings(value, at)),
    acls: reader.texts(root.acls, "acls"),
    absentAcls: reader.texts(root.absentAcls, "absentAcls"),
    quotas: reader.list(root.quotas, "quotas").map((value, index) => reader.quota(value, `quotas[${index}]`)),
    users: reader.each(root.users, "users", (value, at) => (value === "absent" ? value : reader.user(value, at))),
    teams: reader.each(root.teams, "teams", (value, at) => (value === "absent" ? value : reader.team(value, at))),
    schemas: reader.paths(root.schemas, "schemas"),
    connectors: reader.each(root.connectors, "connectors", (value, at) =>
      value === "absent" ? value : reader.connector(value, at),
    ),
    outbox: reader.each(root.outbox, "outbox", (value, at) =>
      typeof value === "string" ? value : fail(`${at} should be the URL of a PostgreSQL database, or absent`),
    ),
    ksql: reader.paths(root.ksql, "ksql"),
    sql: reader.paths(root.sql, "sql"),
    lake: reader.each(root.lake, "lake", (value, at) => reader.table(value, at)),
    workers: reader.each(root.workers, "workers", (value, at) => reader.command(value, at)),
  };
}

class Reader {
  readonly #fail: (problem: string) => never;

  constructor(fail: (problem: string) => never) {
    this.#fail = fail;
  }

  record(value: unknown, at: string, names?: readonly string[]): Readonly<Record<string, unknown>> {
    if (typeof value !== "object" || value === null || Array.isArray(value))
      return this.#fail(`${at} should be names with values, and is ${JSON.stringify(value)}`);
    const unknown = names === undefined ? undefined : Object.keys(value).find((name) => !names.includes(name));
    if (unknown !== undefined)
      this.#fail(`${at} has the unknown key "${unknown}"; the valid keys are ${names!.join(", ")}`);
    return value as Readonly<Record<string, unknown>>;
  }

  each<Value>(value: unknown, at: string, read: (value: unknown, at: string) => Value): Map<string, Value> {
    if (value === undefined || value === null) return new Map();
    return new Map(Object.entries(this.record(value, at)).map(([name, one]) => [name, read(one, `${at}.${name}`)]));
  }

  list(value: unknown, at: string): readonly unknown[] {
    if (value === undefined || value === null) return [];
    return Array.isArray(value) ? value : this.#fail(`${at} should be a list`);
  }

  texts(value: unknown, at: string): string[] {
    return this.list(value, at).map((one, index) =>
      typeof one === "string"
        ? one
        : this.#fail(`${at}[${index}] should be a string, such as: allow User:alice read topic:orders`),
    );
  }

  topic(value: unknown, at: string): DesiredTopic {
    const { configs, partitions, replicationFactor } = this.record(value ?? {}, at, [
      "partitions",
      "replicationFactor",
      "configs",
    ]);
    const hidden = hiddenSettings.find((name) => name in Object(configs));
    if (hidden !== undefined) this.#fail(`${at}.configs has ${hidden}, which only \`blum topic alter\` can set`);
    return {
      ...(partitions === undefined ? {} : { partitions: this.#count(partitions, `${at}.partitions`) }),
      ...(replicationFactor === undefined
        ? {}
        : { replicationFactor: this.#count(replicationFactor, `${at}.replicationFactor`) }),
      configs: this.settings(configs ?? {}, `${at}.configs`),
    };
  }

  settings(value: unknown, at: string): Settings {
    const entries = Object.entries(this.record(value, at)).map(([name, one]): [string, string | null] => {
      if (one === null) return [name, null];
      // Lists are allowed for values such as `cleanup.policy: [compact, delete]`.
      if (Array.isArray(one)) return [name, one.join(",")];
      if (typeof one === "object") this.#fail(`${at}.${name} should be one value`);
      return [name, String(one)];
    });
    return Object.fromEntries(entries);
  }

  quota(value: unknown, at: string): DesiredQuota {
    const all = this.record(value, at);
    const entity = Object.fromEntries(
      entityNames.filter((name) => name in all).map((name) => [name, all[name] === null ? null : String(all[name])]),
    );
    if (Object.keys(entity).length === 0) this.#fail(`${at} has no name: give user, clientId or ip`);
    const values = Object.entries(all)
      .filter(([name]) => !(entityNames as readonly string[]).includes(name))
      .map(([name, one]): [string, number | null] => {
        const number = numberOf(one);
        if (one === null || number >= 0) return [name, one === null ? null : number];
        return this.#fail(`${at}.${name} should be a number, or null for none`);
      });
    return { entity, values: Object.fromEntries(values) };
  }

  user(value: unknown, at: string): DesiredUser {
    const { mechanism = "SCRAM-SHA-512", passwordVariable } = this.record(value, at, ["mechanism", "passwordVariable"]);
    if (mechanism !== "SCRAM-SHA-256" && mechanism !== "SCRAM-SHA-512")
      return this.#fail(`${at}.mechanism is SCRAM-SHA-256 or SCRAM-SHA-512`);
    if (typeof passwordVariable !== "string")
      return this.#fail(`${at}.passwordVariable should name the variable that holds the password`);
    return { mechanism, passwordVariable };
  }

  /** Has only the fields that the file names. */
  team(value: unknown, at: string): Partial<Team> {
    const names = ["prefix", "members", "hosts", "folders", "reads", "quotas", "ksqlServiceId"];
    const given = this.record(value ?? {}, at, names);
    const word = (one: unknown, place: string): string =>
      typeof one === "object" ? this.#fail(`${place} should be one value`) : String(one);
    const words = (name: string): string[] => [
      ...new Set(this.list(given[name], `${at}.${name}`).map((one) => word(one, `each of ${at}.${name}`))),
    ];
    const team = {
      prefix: word(given.prefix ?? "", `${at}.prefix`),
      members: words("members").map(memberPrincipal),
      hosts: words("hosts"),
      folders: words("folders"),
      reads: words("reads"),
      quotas: Object.fromEntries(this.each(given.quotas, `${at}.quotas`, numberOf)),
      ksqlServiceId: word(given.ksqlServiceId ?? "", `${at}.ksqlServiceId`),
    };
    return Object.fromEntries(Object.entries(team).filter(([name]) => name in given));
  }

  /** One path, or a list of them. */
  paths(value: unknown, at: string): string[] {
    const paths = this.list(typeof value === "string" ? [value] : value, at).map((one, index) =>
      typeof one === "string" && one !== "" ? one : this.#fail(`${at}[${index}] should be a path`),
    );
    return [...new Set(paths)];
  }

  connector(value: unknown, at: string): DesiredConnector {
    return typeof value === "string" ? { file: value } : { config: this.#givenSettings(value, at) };
  }

  table(value: unknown, at: string): DesiredTable {
    const names = ["table", "key", "append", "partitionBy", "interval", "format", "set"];
    const { append = false, set, ...rest } = this.record(value ?? {}, at, names);
    if (typeof append !== "boolean") return this.#fail(`${at}.append should be true or false`);
    if (append && rest.key !== undefined) this.#fail(`${at} has both append and key, which exclude each other`);
    return { ...this.#givenSettings(rest, at), append, set: this.settings(set ?? {}, `${at}.set`) };
  }

  command(value: unknown, at: string): string[] {
    if (Array.isArray(value) && value[0] && value.every((word) => typeof word !== "object")) return value.map(String);
    return this.#fail(`${at} should be a list of a program and its arguments, such as [node, worker.js]`);
  }

  #givenSettings(value: unknown, at: string): Record<string, string> {
    const pairs = Object.entries(this.settings(value, at));
    return Object.fromEntries(pairs.filter((pair): pair is [string, string] => pair[1] !== null));
  }

  #count(value: unknown, at: string): number {
    const number = numberOf(value);
    return Number.isSafeInteger(number) && number > 0
      ? number
      : this.#fail(`${at} is ${JSON.stringify(value)}, not a number of 1 or more`);
  }
}

/** Converts a value of the YAML file to a number. Returns NaN if the value is not a number. */
function numberOf(value: unknown): number {
  const isWritten = typeof value === "string" && /^[-+]?[\d.]+$/.test(value);
  return typeof value === "number" || isWritten ? Number(value) : Number.NaN;
}
