// The parts of `npm run check -- released`, each with the folders whose stored data it opens.
import { allCases, type Case, partNames, partOf } from "../released/cases.ts";
import { type Check, check } from "./steps.ts";

const platform = (...names: string[]): string[] => names.map((name) => `platform/${name}`);

const foldersByData: Readonly<Record<Case["data"], readonly string[]>> = {
  broker: ["core", "broker", "host/disk", "apps/server"],
  platform: platform("service", "registry", "connect", "connectors", "sql", "streams", "state", "mqtt"),
  services: platform("service", "ksql", "catalog", "iceberg", "connectors/iceberg"),
  machine: ["apps/cli/cores", "broker/bucket", "core/tiering", "platform/balancer"],
  copies: ["platform/standby", "apps/cli/standby"],
  notices: platform("service/notices", "connect", "sql", "ksql"),
  teams: ["apps/operations/access", ...platform("service/secrets", "service/rights", "connect/rights")],
  rebuilds: platform("ksql", "sql", "streams", "state"),
  "job-folders": platform("sql", "state"),
  "job-topics": platform("sql", "state"),
  defaults: platform("connect", "sql", "ksql", "streams"),
  outbox: ["client/database", "apps/cli/project", ...platform("connect", "connectors/postgres-cdc")],
  positions: ["client", "apps/operations/partitions"],
  programs: ["client", "core/model", "apps/cli", ...platform("connect", "streams", "sql", "standby")],
  "way-back": ["host/disk", "apps/operations", ...platform("sql", "state")],
  encrypted: ["platform/standby", "apps/cli/standby"],
};

export const releasedParts: readonly Check[] = partNames.map((part) => {
  const { data } = allCases.find((each) => partOf(each) === part)!;
  return {
    stage: "released",
    name: `released-${part}`,
    command: check(`released ${part}`),
    folders: foldersByData[data],
    sources: ["testing/commands/released"],
  };
});
