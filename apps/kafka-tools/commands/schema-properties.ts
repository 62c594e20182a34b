// What Confluent's formatters and line readers for Avro, Protobuf and JSON Schema have in common: their names, and the
// properties that name the Schema Registry.
import type { RegistryClient } from "@blumfeld/registry/client";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { kafkaTool } from "../base/kafka-tool.ts";
import { type SchemaKind, schemaKinds } from "../base/schema-kinds.ts";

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

export async function registryOf(io: CliIo, properties: Properties): Promise<RegistryClient> {
  const { RegistryClient, registryFromProperties } = await import("@blumfeld/registry/client");
  const url = io.environment.BLUM_REGISTRY ?? "http://localhost:8081";
  return new RegistryClient({ url, ...registryFromProperties(properties) });
}
