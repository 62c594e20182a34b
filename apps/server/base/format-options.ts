// Parses the options of `blum storage format` in the form of Kafka's storage tool and checks them against the node's settings. If an option is wrong, throws
// StartRefused, which says what to do.
import { hostname } from "node:os";
import { parseUuid } from "@blumfeld/core/base";
import {
  metadataVersionFeature,
  metadataVersionNames,
  metadataVersions,
  supportedFeatures,
} from "@blumfeld/core/controller";
import { type BrokerSettings, parseHostAndPort } from "@blumfeld/core/model/settings";
import type { Voter } from "@blumfeld/core/quorum";
import { StartRefused } from "./start-refused.ts";

/**
 * The first voters of a dynamic quorum. "standalone": only this node. "named": those in `voters`. "none": none. "default": only this node if it is a controller
 * and controller.quorum.voters is not set, otherwise none.
 */
export type InitialControllers =
  | { readonly kind: "default" }
  | { readonly kind: "standalone" }
  | { readonly kind: "none" }
  | { readonly kind: "named"; readonly voters: readonly Voter[] };

/** Parses `id@host:port:directoryId` entries with commas between them. */
export function parseInitialControllers(text: string, listenerName: string): readonly Voter[] {
  const voters = text.split(",").map((part) => voterOf(part.trim(), listenerName));
  const ids = new Set(voters.map(({ id }) => id));
  if (ids.size < voters.length)
    throw wrong(`--initial-controllers ${text}`, "names a node twice", "name each node once");
  if (new Set(voters.map(({ directoryId }) => directoryId)).size < voters.length)
    throw wrong(
      `--initial-controllers ${text}`,
      "has a directory id twice",
      "make one for each node with `blum storage random-uuid`",
    );
  return voters;
}

function voterOf(text: string, listenerName: string): Voter {
  const match = /^(\d+)@(.+):([A-Za-z0-9_-]{22})$/.exec(text);
  const address = match === null ? null : parseHostAndPort(match[2]!);
  const directoryId = match === null ? null : parseUuid(match[3]!);
  if (match === null || address === null || directoryId === null)
    throw wrong(
      `--initial-controllers ${text}`,
      "does not have the form id@host:port:directory-id",
      "write it as 1@127.0.0.1:9093:JEXY6aqzQY-32P5TStzaFg",
    );
  return { id: Number(match[1]), directoryId, endpoints: [{ name: listenerName, ...address }] };
}

/**
 * Checks Kafka's rules for a dynamic quorum: controller.quorum.voters must not be set, only controllers can be first voters, and a list of first voters must
 * include this node.
 */
export function checkInitialControllers(settings: BrokerSettings, initial: InitialControllers): void {
  const { isController, nodeId, quorumVoters } = settings.shape;
  if (initial.kind === "default") return;
  if (quorumVoters.length > 0)
    throw wrong(
      "controller.quorum.voters",
      "is set and already names the voters",
      "remove it, or remove --standalone, --initial-controllers and --no-initial-controllers",
    );
  if (!isController && initial.kind !== "none")
    throw wrong(
      `process.roles=${settings.get("process.roles").join(",")}`,
      "does not make this node a controller",
      "remove --standalone and --initial-controllers",
    );
  if (initial.kind === "named" && !initial.voters.some(({ id }) => id === nodeId))
    throw wrong(
      "--initial-controllers",
      `does not contain node ${nodeId}, whose directories are being formatted`,
      "add the node, or use --no-initial-controllers for a controller that joins later",
    );
}

/**
 * A controller that names others belongs to their cluster. As the only voter it would begin a second one, and nothing
 * would tell the two apart, because they have the same id.
 */
export function checkNamesNoOtherController(settings: BrokerSettings): void {
  const others = otherBootstrapServers(settings);
  if (others.length === 0) return;
  throw wrong(
    "controller.quorum.bootstrap.servers",
    `names other controllers (${others.join(", ")}), so this node does not begin a cluster of its own by default`,
    "run `blum storage format` with the cluster's --cluster-id, and with --no-initial-controllers to join a running " +
      "cluster, --initial-controllers on each node of a new one, or --standalone on its first node alone. " +
      "In a container, put that option into STORAGE_FORMAT_ARGS",
  );
}

export function otherBootstrapServers(settings: BrokerSettings): string[] {
  return settings.shape.quorumBootstrapServers.filter((address) => !isOwnAddress(settings, address));
}

const wildcardHosts = ["", "0.0.0.0", "::"];
const loopbackHosts = ["localhost", "127.0.0.1", "::1"];

function isOwnAddress({ shape }: BrokerSettings, text: string): boolean {
  const address = parseHostAndPort(text);
  // Port 0 is the default of a single node, whose port the system chooses.
  if (address === null || address.port === 0) return true;
  const endpoints = [...shape.listeners, ...shape.advertisedListeners];
  const ofController = endpoints.filter(({ listenerName }) => shape.controllerListenerNames.includes(listenerName));
  const hosts = endpoints.map(({ host }) => host);
  if (ofController.some(({ host }) => wildcardHosts.includes(host))) hosts.push(hostname(), ...loopbackHosts);
  if (ofController.some(({ host }) => loopbackHosts.includes(host))) hosts.push(...loopbackHosts);
  return hosts.includes(address.host) && ofController.some(({ port }) => port === address.port);
}

/** The level of a metadata version such as "4.1-IV0", or of the newest version of a release such as "4.1". */
export function parseReleaseVersion(text: string): number {
  const { latestProduction, oldest } = metadataVersions;
  const names = metadataVersionNames.slice(0, latestProduction - oldest + 1);
  const at = Math.max(
    names.indexOf(text),
    names.findLastIndex((name) => name.startsWith(`${text}-IV`)),
  );
  if (at >= 0) return oldest + at;
  throw wrong(
    `--release-version ${text}`,
    "is not a metadata.version",
    `use a version from ${names[0]} to ${names.at(-1)}`,
  );
}

/** Parses `name=level` entries. Each must be a feature that this release supports, but not metadata.version, which --release-version sets. */
export function parseFeatures(texts: readonly string[]): ReadonlyMap<string, number> {
  const supported = supportedFeatures(false);
  const levels = new Map<string, number>();
  for (const text of texts) {
    const [name, level, ...more] = text.split("=");
    const range = supported.get(name ?? "");
    if (range === undefined || name === metadataVersionFeature || !/^\d+$/.test(level ?? "") || more.length > 0)
      throw wrong(
        `--feature ${text}`,
        "does not have the form feature=level",
        `the features are ${[...supported.keys()].join(", ")}`,
      );
    if (Number(level) > range.maxVersion)
      throw wrong(
        `--feature ${text}`,
        `is above the highest level that this release supports`,
        `use a level from 0 to ${range.maxVersion}`,
      );
    levels.set(name!, Number(level));
  }
  return levels;
}

function wrong(what: string, problem: string, nextStep: string): StartRefused {
  return new StartRefused("unsupported", `${what} ${problem}`, nextStep);
}
