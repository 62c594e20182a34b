// `kafka-features`: shows and changes the cluster's feature levels. Shows metadata.version by name.
import type { FeatureUpdate } from "@blumfeld/client";
import { metadataVersionFeature } from "@blumfeld/core/controller";
import { collect, parseWhole } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type KafkaToolFlags, usageFailure, withBootstrap, withController } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import { levelsOf, metadataVersionOf, releaseNameOf, withFeatureFacts } from "./feature-facts.ts";

interface FeaturesFlags extends KafkaToolFlags {
  readonly feature: readonly string[];
  readonly releaseVersion?: string;
  readonly metadata?: string;
  readonly dryRun?: boolean;
  readonly unsafe?: boolean;
}

type UpgradeType = NonNullable<FeatureUpdate["upgradeType"]>;

export function createKafkaFeaturesCommand(io: CliIo): Command {
  const tool = withController(
    withBootstrap(new Command("kafka-features").description("Manage feature flags in Kafka.")),
  );
  const flagsOf = (own: Partial<FeaturesFlags>): FeaturesFlags => ({
    feature: [],
    ...tool.opts<KafkaToolFlags>(),
    ...own,
  });
  tool
    .command("describe")
    .description("Describes the current active feature flags.")
    .option("--node-id <id>", "connect to this node and ask it only")
    .action(({ nodeId }: { readonly nodeId?: string }) => describe(io, flagsOf({}), nodeId));
  const changing = (name: string, description: string): Command =>
    tool
      .command(name)
      .description(description)
      .option("--feature <name=level>", "a feature and its level; may be repeated", collect, [])
      .option("--dry-run", "only check whether the change is possible");
  const leading = (name: string, description: string): Command =>
    changing(name, description)
      .option("--release-version <version>", "set all features to the levels of this release, such as 4.3 or 4.3-IV0")
      .option("--metadata <version>", "the release whose metadata.version to set");
  const downgradeOf = ({ unsafe }: FeaturesFlags): UpgradeType =>
    unsafe === true ? "unsafe-downgrade" : "safe-downgrade";
  leading("upgrade", "Upgrade one or more feature flags.").action((flags: FeaturesFlags) =>
    update(io, flagsOf(flags), "upgrade"),
  );
  leading("downgrade", "Downgrade one or more feature flags.")
    .option("--unsafe", "allow a downgrade that may lose metadata")
    .action((flags: FeaturesFlags) => update(io, flagsOf(flags), downgradeOf(flags)));
  changing("disable", "Disable one or more feature flags.")
    .option("--unsafe", "allow a downgrade that may lose metadata")
    .action((flags: FeaturesFlags) => {
      const feature = flags.feature.map((name) => `${name}=0`);
      return update(io, flagsOf({ ...flags, feature }), downgradeOf(flags));
    });
  withFeatureFacts(io, tool, { release: "", feature: "" });
  return tool;
}

async function describe(io: CliIo, flags: FeaturesFlags, node: string | undefined): Promise<void> {
  const options = node === undefined ? {} : { nodeId: parseWhole("--node-id", node, 0) };
  const { epoch, features } = await withAdmin(io, flags, async (admin) => {
    // Load the cluster's metadata, so that the client can find the node by its id.
    if (node !== undefined) await admin.describeCluster();
    return admin.describeFeatures(options);
  });
  for (const { finalized, name, supported } of features) {
    const level = (value: number): string => levelText(name, value).padEnd(17);
    io.out(
      `Feature: ${name.padEnd(42)}SupportedMinVersion: ${level(supported?.min ?? 0)}SupportedMaxVersion: ${level(supported?.max ?? 0)}FinalizedVersionLevel: ${level(finalized)}Epoch: ${epoch}\n`,
    );
  }
}

function levelText(name: string, level: number): string {
  return (name === metadataVersionFeature ? releaseNameOf(level) : undefined) ?? String(level);
}

function levelOf(name: string, text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  if (name === metadataVersionFeature) return metadataVersionOf(text);
  throw usageFailure(`Can't parse feature=level string ${name}=${text}: there is no such level`);
}

async function update(io: CliIo, flags: FeaturesFlags, upgradeType: UpgradeType): Promise<void> {
  const { metadata, releaseVersion } = flags;
  if (releaseVersion !== undefined && (metadata !== undefined || flags.feature.length > 0))
    throw usageFailure("--release-version sets the levels of all features: omit --feature and --metadata");
  const levels = new Map(releaseVersion === undefined ? [] : levelsOf(metadataVersionOf(releaseVersion)));
  for (const text of flags.feature) {
    const at = text.indexOf("=");
    if (at < 1) throw usageFailure(`Can't parse feature=level string ${text}: equals sign not found.`);
    const feature = text.slice(0, at);
    levels.set(feature, levelOf(feature, text.slice(at + 1)));
  }
  if (metadata !== undefined) levels.set(metadataVersionFeature, metadataVersionOf(metadata));
  if (levels.size === 0) throw usageFailure("You must specify at least one feature to change: --feature name=level");
  const updates = Array.from(levels, ([feature, level]): FeatureUpdate => ({ feature, level, upgradeType }));
  updates.sort((one, other) => (one.feature < other.feature ? -1 : 1));
  const validateOnly = flags.dryRun === true;
  await withAdmin(io, flags, (admin) => admin.updateFeatures(updates, { validateOnly }));
  const verb = upgradeType === "upgrade" ? "upgraded" : "downgraded";
  for (const { feature, level } of updates) {
    const done = level === 0 ? "disabled" : `${verb} to ${level}`;
    io.out(`${feature} ${validateOnly ? "can be" : "was"} ${done}.\n`);
  }
}
