// Where the page of a topic, group, broker or other thing is, and what the thing is called in a sentence.
import type { Thing } from "../../contract/index.ts";
import { formatAddress } from "./address.ts";

export function hrefOf(thing: Thing): string {
  switch (thing.kind) {
    case "topic": {
      const { name, partition, offset } = thing;
      const open = partition !== undefined && offset !== undefined ? `${partition}@${offset}` : undefined;
      const isWhole = partition === undefined;
      if (open !== undefined)
        return formatAddress(["topics", name], { p: String(partition), offset: String(offset), open });
      return formatAddress(isWhole ? ["topics", name] : ["topics", name, "partitions"]);
    }
    case "group":
      return groupHref(thing.name);
    case "broker":
      return formatAddress(["cluster", "brokers"]);
    case "connector":
      return formatAddress(["connector"], { name: thing.name });
    case "query":
      return formatAddress(["query"], { id: thing.name });
    case "subject":
      return formatAddress(["schemas"], { subject: thing.name });
    case "transaction":
      return formatAddress(["cluster", "transactions"], { q: thing.name });
    case "user":
      return formatAddress(["access"], { who: thing.name });
    case "cluster":
      return formatAddress(thing.name === "damage" ? ["cluster", "damage"] : ["cluster"]);
    case "list":
      return formatAddress([thing.name], thing.name === "groups" ? { q: "behind" } : {});
  }
}

export const topicHref = (name: string): string => formatAddress(["topics", name]);
export const groupHref = (id: string): string => formatAddress(["group"], { id });

const words: Record<Thing["kind"], string> = {
  topic: "topic",
  group: "group",
  broker: "broker",
  connector: "connector",
  query: "query",
  subject: "schema",
  transaction: "transaction",
  user: "user",
  cluster: "cluster",
  list: "list",
};

export const wordOf = (thing: Thing): string => words[thing.kind];

/** Removes the slash that Kafka writes before the address of a group's member, as in `/10.0.0.7`. */
export const hostText = (host: string | null): string => (host ?? "").replace(/^\//, "");

const schemaTypes: Readonly<Record<string, string>> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };
export const schemaTypeName = (type: string | null): string => schemaTypes[type ?? ""] ?? type ?? "";
