// Formats a node's empty directories as Kafka's storage tool would for the same settings.
import type { Disk, Random } from "@blumfeld/core/base";
import { formatStorage as formatDirectories } from "@blumfeld/core/controller";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import type { MetadataRecordInit } from "@blumfeld/core/protocol";
import { metaPropertiesName, parseMetaProperties, type Voter } from "@blumfeld/core/quorum";
import { FileDisk } from "@blumfeld/host/disk";
import { systemClock, systemRandom } from "@blumfeld/host/process";
import { checkInitialControllers, checkNamesNoOtherController, type InitialControllers } from "./format-options.ts";
import { StartRefused } from "./start-refused.ts";

export interface Formatted {
  readonly clusterId: string;
  readonly directories: readonly string[];
}

export interface FormatPlan {
  readonly clusterId: string | null;
  readonly initialControllers?: InitialControllers;
  /** The cluster's metadata.version. Default: the latest one for production. */
  readonly metadataVersion?: number;
  readonly features?: ReadonlyMap<string, number>;
  /** Users and ACLs that the cluster starts with, from `firstAccessRecords`. */
  readonly records?: readonly MetadataRecordInit[];
}

/**
 * Formats a node's directories. If controller.quorum.voters names the voters, the quorum is static. Otherwise a controller starts a dynamic quorum with itself
 * as the only voter, unless `initialControllers` says otherwise. Without that option, throws StartRefused if the settings name other controllers.
 */
export function formatNode(
  settings: BrokerSettings,
  ports: FormatPlan & { readonly disk: Disk; readonly random: Random; readonly nowMs: number },
): Formatted {
  const { features, initialControllers = { kind: "default" }, metadataVersion, records } = ports;
  const { isController, logDirectories, metadataLogDirectory, nodeId } = settings.shape;
  const isAlone =
    initialControllers.kind === "standalone" ||
    (initialControllers.kind === "default" && isController && settings.shape.quorumVoters.length === 0);
  if (isAlone && initialControllers.kind === "default") checkNamesNoOtherController(settings);
  const endpoints = controllerEndpointsOf(settings);
  const { clusterId } = formatDirectories({
    disk: ports.disk,
    random: ports.random,
    nowMs: ports.nowMs,
    nodeId,
    ...(ports.clusterId === null ? {} : { clusterId: ports.clusterId }),
    logDirectories,
    metadataDirectory: metadataLogDirectory,
    standalone: isAlone ? { endpoints } : null,
    initialVoters: initialControllers.kind === "named" ? initialControllers.voters : null,
    ...(metadataVersion === undefined ? {} : { metadataVersion }),
    ...(features === undefined ? {} : { features }),
    ...(records === undefined ? {} : { records }),
  });
  return { clusterId, directories: [...new Set([...logDirectories, metadataLogDirectory])] };
}

/** Formats a node's directories for the command line. If one of them is formatted already, throws, or with `ignoreFormatted` leaves all of them as they are. */
export function formatStorage(
  settings: BrokerSettings,
  options: FormatPlan & { readonly ignoreFormatted: boolean },
): Formatted {
  checkInitialControllers(settings, options.initialControllers ?? { kind: "default" });
  const disk = new FileDisk();
  const { logDirectories, metadataLogDirectory } = settings.shape;
  const directories = [...new Set([...logDirectories, metadataLogDirectory])];
  for (const path of directories) {
    const file = `${path}/${metaPropertiesName}`;
    if (disk.status(file) === null) continue;
    const outcome = parseMetaProperties(disk.readFile(file, 65_536));
    if (options.ignoreFormatted && outcome.kind === "read")
      return { clusterId: outcome.properties.clusterId, directories };
    if (outcome.kind === "damaged")
      throw new StartRefused("directory-foreign", `${file} has ${outcome.problem}`, outcome.nextStep);
    throw new StartRefused(
      "directory-foreign",
      `${path} is already formatted`,
      "keep its format with --ignore-formatted, or choose an empty directory",
    );
  }
  return formatNode(settings, { ...options, disk, random: systemRandom, nowMs: systemClock.wallMs() });
}

export function controllerEndpointsOf({ shape }: BrokerSettings): Voter["endpoints"] {
  return shape.listeners
    .filter(({ listenerName }) => shape.controllerListenerNames.includes(listenerName))
    .map(({ listenerName: name, host, port }) => ({ name, host, port }));
}
