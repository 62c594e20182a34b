// Reads STORAGE_FORMAT_ARGS, in which the compose files for Apache Kafka's image say how a node is formatted.
import { parseArgs } from "node:util";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import {
  type FormatPlan,
  type InitialControllers,
  parseFeatures,
  parseInitialControllers,
  parseReleaseVersion,
} from "blumfeld";

const options = {
  standalone: { type: "boolean", short: "s" },
  "initial-controllers": { type: "string", short: "I" },
  "no-initial-controllers": { type: "boolean", short: "N" },
  "release-version": { type: "string", short: "r" },
  feature: { type: "string", short: "f", multiple: true },
  // The image always leaves formatted directories alone.
  "ignore-formatted": { type: "boolean", short: "g" },
} as const;

function refusal(problem: string): CliFailure {
  const names = Object.keys(options).map((name) => `--${name}`);
  const nextStep = `use ${names.join(", ")} there, and at most one of the first three`;
  return new CliFailure(`STORAGE_FORMAT_ARGS ${problem}`, nextStep, exitCode.usage);
}

function valuesOf(text: string) {
  try {
    return parseArgs({ args: text.split(/\s+/).filter((word) => word !== ""), options }).values;
  } catch (error) {
    throw refusal(`cannot be read: ${(error as Error).message}`);
  }
}

export function formatPlanIn(
  environment: CliIo["environment"],
  settings: BrokerSettings,
): Omit<FormatPlan, "clusterId"> {
  const values = valuesOf(environment.STORAGE_FORMAT_ARGS ?? "");
  const named = values["initial-controllers"];
  const version = values["release-version"];
  const ways: InitialControllers[] = [];
  if (values.standalone === true) ways.push({ kind: "standalone" });
  if (values["no-initial-controllers"] === true) ways.push({ kind: "none" });
  if (named !== undefined) {
    const listener = settings.shape.controllerListenerNames[0] ?? "CONTROLLER";
    ways.push({ kind: "named", voters: parseInitialControllers(named, listener) });
  }
  if (ways.length > 1) throw refusal("names several ways to create a quorum");
  return {
    initialControllers: ways[0] ?? { kind: "default" },
    features: parseFeatures(values.feature ?? []),
    ...(version === undefined ? {} : { metadataVersion: parseReleaseVersion(version) }),
  };
}
