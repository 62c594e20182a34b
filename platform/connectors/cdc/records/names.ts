// The names of topics and schemas, from the names of tables.
import { createHash } from "node:crypto";
import type { Config } from "@blumfeld/connect";
import type { NameAdjustment } from "@blumfeld/connect/data";
import { namingStrategies } from "../settings/rules.ts";
import { escapesTopics } from "../settings/topic-escape.ts";
import type { TableId } from "../table.ts";

export { adjustedName, type NameAdjustment } from "@blumfeld/connect/data";

/** `field.name.adjustment.mode`, or what its predecessor `sanitize.field.names` says. */
export function fieldNameAdjustment(config: Config): NameAdjustment {
  const formerly = config["sanitize.field.names"]?.trim().toLowerCase() === "true" ? "avro" : "none";
  return (config["field.name.adjustment.mode"]?.trim().toLowerCase() || formerly) as NameAdjustment;
}

/** The characters that a topic's name may not have. Each becomes `_`. */
const strangeInTopics = /[^a-zA-Z0-9._-]/g;

const topicLengthMax = 249;

/** Debezium's escape for one UTF-16 code unit. It pads only codes below 0x100, so `з` is `_u437`. */
function escaped(character: string): string {
  const hex = character.charCodeAt(0).toString(16);
  return `_u${hex.length <= 2 ? "00" : ""}${hex}`;
}

/** Two such names and a prefix of 50 characters fit into a topic's name. */
const escapedLengthMax = 96;
const hashLength = 12;

/** The name of a table or schema as one part of a topic's name. It has no dot, at which a sink would split it. */
function escapedPart(name: string): string {
  const undotted = name.replaceAll(".", "_");
  const part = undotted.replaceAll(
    /[\u0080-\uffff]/g,
    (unit) => `_u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  if (part === undotted || part.length <= escapedLengthMax) return part;
  // Names that differ only near their ends must stay distinct.
  const hash = createHash("sha256").update(name).digest("hex").slice(0, hashLength);
  return `${part.slice(0, escapedLengthMax - hashLength - 1)}_${hash}`;
}

export class TopicNames {
  readonly prefix: string;
  /** The value of `topic.naming.strategy` that keeps the parts of the names, and gives each table its own topic. */
  readonly unicodeStrategy: string;
  readonly #delimiter: string;
  readonly #config: Config;
  readonly #isUnicode: boolean;
  readonly #escapesParts: boolean;
  readonly #hasNamespace: boolean;

  /** `connector`: as in the field `source.connector`. */
  constructor(config: Config, connector = "postgresql") {
    this.prefix = config["topic.prefix"] ?? "";
    this.#delimiter = config["topic.delimiter"] ?? ".";
    this.#config = config;
    const strategy = config["topic.naming.strategy"]?.trim() || namingStrategies[0]!;
    // The strategies named Schema… put the table's schema into the name, and those named Default… its database.
    // Debezium knows only the one or the other for a table. The two plain strategies always have it here, because the
    // topics of running connectors must keep their names.
    const withNamespace = `io.debezium.schema.${connector === "postgresql" ? "Schema" : "Default"}`;
    this.#hasNamespace = !strategy.includes("Unicode") || strategy.startsWith(withNamespace);
    this.#isUnicode = strategy.includes("Unicode");
    this.#escapesParts = !this.#isUnicode && escapesTopics(config);
    this.unicodeStrategy = `${withNamespace}UnicodeTopicNamingStrategy`;
  }

  /** The topic for the changes of a table, such as `shop.public.orders`. */
  ofTable({ name, namespace }: TableId): string {
    const parts = this.#hasNamespace ? [namespace, name] : [name];
    const text = [this.prefix, ...(this.#escapesParts ? parts.map(escapedPart) : parts)].join(this.#delimiter);
    const topic = this.#isUnicode ? text.replaceAll(/[^a-zA-Z0-9.-]/g, escaped) : text.replaceAll(strangeInTopics, "_");
    return topic.slice(0, topicLengthMax);
  }

  /** The topic with a record for the beginning and for the end of each transaction. */
  get transactions(): string {
    const end = this.#config["topic.transaction"];
    const whole = this.#config["transaction.topic"]?.trim();
    if (end !== undefined || !whole) return this.#named(end ?? "transaction");
    return whole.replaceAll(/\$\{(database\.server\.name|topic\.prefix)\}/g, () => this.prefix);
  }

  /** The topic for the records of CREATE TABLE, ALTER TABLE and other changes of tables' definitions. */
  get schemaChanges(): string {
    return this.prefix;
  }

  /** Returns the name of a topic that does not belong to a table: the connector's prefix followed by `name`, such as `shop.message`. */
  other(name: string): string {
    return this.#named(name);
  }

  get heartbeats(): string {
    const start =
      this.#config["topic.heartbeat.prefix"] ?? this.#config["heartbeat.topics.prefix"] ?? "__debezium-heartbeat";
    return `${start}${this.#delimiter}${this.prefix}`.replaceAll(strangeInTopics, "_");
  }

  #named(name: string): string {
    return [this.prefix, name].join(this.#delimiter).replaceAll(strangeInTopics, "_");
  }
}
