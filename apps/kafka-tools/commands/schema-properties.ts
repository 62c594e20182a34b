// What Confluent's formatters and line readers for Avro, Protobuf and JSON Schema have in common: their names, and the
// properties that name the Schema Registry.

import type { RegistryClient } from "@blumfeld/registry/client";
import { chosenProfile, commandConfig } from "@blumfeld/terminal/connection/connection";
import { serviceAddress } from "@blumfeld/terminal/connection/service-address";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { connectionOf, kafkaTool } from "../base/kafka-tool.ts";
import { type SchemaKind, schemaKinds } from "../base/schema-kinds.ts";
import type { ClientFlags } from "./client-properties.ts";

export type { SchemaKind };
export type Properties = Readonly<Record<string, string>>;

export const consoleTool = (role: string, kind: SchemaKind | undefined, description: string): Command =>
  kind === undefined
    ? kafkaTool(`kafka-console-${role}`, description)
    : kafkaTool(
        `kafka-${kind.tool}-console-${role}`,
        `${description} Records are JSON here, and ${kind.label} in the topic.`,
      );

export const kindOfClass = (className: string, role: "MessageFormatter" | "MessageReader"): SchemaKind | undefined =>
  schemaKinds.find(({ prefix }) => prefix + role === className.trim());

export const isRegistryProperty = (name: string): boolean =>
  /^(schema\.registry|basic\.auth|bearer\.auth|rule\.executors|config\.providers)(\.|$)/.test(name);

export const isTrue = (text: string | undefined): boolean => text?.trim().toLowerCase() === "true";

const confluentDefault = "http://localhost:8081";

/** Rejects if the registry belongs to another cluster than the tool's. */
export async function registryOf(io: CliIo, flags: ClientFlags, properties: Properties): Promise<RegistryClient> {
  const { RegistryClient, registryFromProperties } = await import("@blumfeld/registry/client");
  const { requireSameCluster } = await import("@blumfeld/terminal/connection/same-cluster");
  const { registryAccess, sameAsCluster } = await import("@blumfeld/terminal/connection/service-login");
  const cluster = { ...connectionOf(flags), property: flags.commandProperty };
  const own = registryFromProperties(properties);
  const ofProfile = chosenProfile(io, cluster) === null ? new Map() : commandConfig(io, cluster);
  const stored = registryFromProperties(ofProfile);
  const address = serviceAddress(io, cluster, "registry", own.url?.toString(), stored.url?.toString());
  const url = address.origin === "default" ? confluentDefault : address.url;
  const isOfProfile = address.origin === "properties" || (address.origin === "profile" && stored.url === undefined);
  const login = isOfProfile ? { ...registryFromProperties(sameAsCluster(ofProfile, url)), ...stored } : {};
  const connection = { url, ...login, ...own };
  const client = new RegistryClient(connection);
  await requireSameCluster(io, cluster, await registryAccess({ ...address, url }, connection));
  return client;
}
