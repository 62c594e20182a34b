// `kafka-client-metrics`: configures which metrics clients send to the cluster (KIP-714).
import { randomUUID } from "node:crypto";
import type { Admin } from "@blumfeld/client";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { actionOf, type KafkaToolFlags, kafkaTool, required, usageFailure } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

interface MetricsFlags extends KafkaToolFlags {
  readonly name?: string;
  readonly generateName?: boolean;
  readonly metrics?: string;
  readonly interval?: string;
  readonly match?: string;
}

const settings = { metrics: "metrics", interval: "interval.ms", match: "match" } as const;

export function createKafkaClientMetricsCommand(io: CliIo): Command {
  return kafkaTool("kafka-client-metrics", "Manipulate and describe client metrics configurations.")
    .option("--list", "the name of the subscription")
    .option("--describe", "show the metrics that subscriptions ask for")
    .option("--alter", "change or create a subscription")
    .option("--delete", "delete a subscription")
    .option("--name <name>", "its name")
    .option("--generate-name", "generate a name")
    .option("--metrics <m1,m2>", "prefixes of the metrics' names")
    .option("--interval <ms>", "how often clients send the metrics")
    .option("--match <k1=v1,k2=v2>", "which clients")
    .action((flags: MetricsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: MetricsFlags): Promise<void> {
  const action = actionOf({ ...flags }, ["list", "describe", "alter", "delete"]);
  await withAdmin(io, flags, async (admin) => {
    if (action === "list" || action === "describe") {
      const found = (await admin.listConfigResources(["clientMetrics"])).map(({ name }) => name).sort();
      if (action === "list") return io.out(found.map((name) => `${name}\n`).join(""));
      return describe(io, admin, flags.name === undefined ? found : [flags.name]);
    }
    if (action === "alter") return alter(io, admin, flags);
    const name = required(flags.name, "name");
    const [described] = await admin.describeConfigs([{ type: "clientMetrics", name }]);
    await change(admin, name, new Map(described!.entries.map((entry) => [entry.name, null])));
    io.out(`Deleted client metrics config for ${name}.\n`);
  });
}

async function describe(io: CliIo, admin: Admin, names: readonly string[]): Promise<void> {
  for (const { entries, error, name } of await admin.describeConfigs(
    names.map((one) => ({ type: "clientMetrics", name: one })),
  )) {
    if (error !== null) throw error;
    io.out(`Client metrics configs for ${name} are:\n`);
    for (const entry of entries) io.out(`  ${entry.name}=${entry.value}\n`);
  }
}

async function alter(io: CliIo, admin: Admin, flags: MetricsFlags): Promise<void> {
  if ((flags.name === undefined) === (flags.generateName !== true))
    throw usageFailure("One of --name or --generate-name must be specified with --alter.");
  const name = flags.name ?? randomUUID();
  const changes = new Map<string, string | null>();
  for (const [flag, setting] of Object.entries(settings)) {
    const value = flags[flag as keyof typeof settings];
    // An option with an empty value removes the setting.
    if (value !== undefined) changes.set(setting, value === "" ? null : value);
  }
  await change(admin, name, changes);
  io.out(`Altered client metrics config for ${name}.\n`);
}

async function change(admin: Admin, name: string, changes: ReadonlyMap<string, string | null>): Promise<void> {
  const list = Array.from(changes, ([setting, value]) =>
    value === null
      ? { name: setting, operation: "delete" as const }
      : { name: setting, operation: "set" as const, value },
  );
  const [altered] = await admin.alterConfigs([{ type: "clientMetrics", name, changes: list }]);
  if (altered!.error !== null) throw altered!.error;
}
