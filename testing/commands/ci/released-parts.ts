// The parts of `npm run check -- released`, each with the folders whose stored data it opens.
import type { Check } from "./checks.ts";
import { check } from "./steps.ts";

const platform = (...names: string[]): string[] => names.map((name) => `platform/${name}`);

function part(name: string, words: string, seconds: number, folders: readonly string[]): Check {
  const command = check(`released ${words}`);
  return {
    stage: "released",
    name: `released-${name}`,
    command,
    seconds,
    folders: [...folders, "testing/commands/released"],
  };
}

const services = platform("service", "registry", "connect", "connectors", "sql", "streams", "state", "mqtt");

export const releasedParts: readonly Check[] = [
  part("broker", "--data broker", 90, ["core", "broker", "host/disk", "apps/server"]),
  part("platform", "--data platform", 120, services),
  part("platform-3", "--data platform --format 3", 90, services),
  part("services", "--data services", 120, platform("service", "ksql", "catalog", "iceberg", "connectors/iceberg")),
  part("machine", "--data machine", 90, ["apps/cli/cores", "broker/bucket", "platform/balancer"]),
];
