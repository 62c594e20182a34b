// The subcommands of `kafka-features` and `kafka-storage` that need no cluster. They show the feature levels that belong to a release, and the other features
// that a feature level requires.
import {
  levelOfNewCluster,
  metadataVersionFeature,
  metadataVersionNames,
  metadataVersionNeeded,
  metadataVersions,
  supportedFeatures,
} from "@blumfeld/core/controller";
import { collect } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";

/** The features, in the order in which Kafka's tools print them. */
const features = [
  ...["kraft.version", "transaction.version", "group.version", "eligible.leader.replicas.version"],
  ...["share.version", "streams.version"],
];

/** Adds the subcommands that `kafka-features` and `kafka-storage` have in common. */
export function withFeatureFacts(
  io: CliIo,
  tool: Command,
  letters: { readonly release: string; readonly feature: string },
): void {
  tool
    .command("version-mapping")
    .description("Show which feature levels belong to a release.")
    .option(`${letters.release}--release-version <version>`, "a release such as 4.1 or 4.1-IV1 (default: the newest)")
    .action(({ releaseVersion }: { readonly releaseVersion?: string }) => {
      const version =
        releaseVersion === undefined ? metadataVersions.latestProduction : metadataVersionOf(releaseVersion);
      io.out(`${metadataVersionFeature}=${version} (${releaseVersion ?? releaseNameOf(version)})\n`);
      for (const [name, level] of levelsOf(version)) if (name !== metadataVersionFeature) io.out(`${name}=${level}\n`);
    });
  tool
    .command("feature-dependencies")
    .description("Show which other features a feature level requires.")
    .requiredOption(`${letters.feature}--feature <name=level>`, "a feature and its level; may be repeated", collect, [])
    .action(({ feature }: { readonly feature: readonly string[] }) => {
      for (const text of feature) io.out(dependencyText(text));
    });
}

/** The level of a metadata version such as "4.1-IV1", or of the newest version of a release such as "4.1". */
export function metadataVersionOf(text: string): number {
  const at = Math.max(
    metadataVersionNames.indexOf(text),
    metadataVersionNames.findLastIndex((name) => name.startsWith(`${text}-IV`)),
  );
  if (at >= 0) return metadataVersions.oldest + at;
  throw new CliFailure(
    `Unknown metadata.version '${text}'. Supported metadata.version are: ${metadataVersionNames.join(", ")}`,
  );
}

export function releaseNameOf(metadataVersion: number): string | undefined {
  return metadataVersionNames[metadataVersion - metadataVersions.oldest];
}

/** The feature levels of a new cluster with this metadata.version. */
export function levelsOf(metadataVersion: number): [name: string, level: number][] {
  const others = features.map((name): [string, number] => [name, levelOfNewCluster(name, metadataVersion)]);
  return [[metadataVersionFeature, metadataVersion], ...others];
}

function dependencyText(text: string): string {
  const [name = "", level = ""] = text.split("=");
  const range = supportedFeatures(true).get(name);
  if (range === undefined) throw new CliFailure(`Unknown feature: ${name}`, `the features are ${features.join(", ")}`);
  if (!/^\d+$/.test(level) || Number(level) < range.minVersion || Number(level) > range.maxVersion)
    throw new CliFailure(`Unknown ${name} ${level}`, `the levels are ${range.minVersion} to ${range.maxVersion}`);
  const release = name === metadataVersionFeature ? ` (${releaseNameOf(Number(level))})` : "";
  const needed = metadataVersionNeeded(name, Number(level), 0);
  if (needed === null) return `${name}=${level}${release} has no dependencies.\n`;
  return `${name}=${level}${release} requires:\n    ${metadataVersionFeature}=${needed} (${releaseNameOf(needed)})\n`;
}
