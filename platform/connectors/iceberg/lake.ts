// Connects a writer to its catalog, its file stores and its key indexes. The catalog decides where a table's files are,
// so each such location is checked against the permissions of the writer's owner before it is used.
import { posix } from "node:path";
import { type CatalogTable, RestCatalog } from "@blumfeld/catalog/client";
import { bucketPlaceOf, isBelow, localPath, readOnlyProperty, Stores, storedLocation } from "@blumfeld/catalog/stores";
import { type Config, hostPlace, type Place, type SinkWorker } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import { HttpClient } from "@blumfeld/host/http";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import {
  expiryProperty,
  LakeUnavailable,
  type Properties,
  snapshotsMaxProperty,
  type TablePorts,
  TableProblem,
} from "@blumfeld/iceberg";
import { tlsFrom } from "../base/tls.ts";
import { fetchAs, normalizedAddress, writersCatalogUrl } from "./catalog-address.ts";
import { type IndexStore, openIndexStore } from "./index-store.ts";
import { optionsBelow } from "./settings.ts";

export interface Lake extends TablePorts {
  /** `name` is unique for the table and its writer. */
  openIndex(name: string): IndexStore;
  /** The tables that the writer has committed to, as far as the catalog knows them. */
  writtenTables?(writer: string): Promise<string[]>;
  close(): void;
}

export interface OpenedLake extends Lake {
  /** What only a user's statements ask of the catalog. */
  readonly names: Pick<RestCatalog, "createNamespace" | "drop" | "dropNamespace" | "namespaces" | "tablesIn">;
}

export const newTableProperties = {
  "format-version": "2",
  "write.metadata.delete-after-commit.enabled": "true",
  [expiryProperty]: "true",
};

/** This is more than five days of commits at the default interval, including the snapshots that merge files. */
const newTableSnapshotsMax = 2000;

/**
 * The properties that a new table gets. The number of its snapshots is bounded, unless the user has said how much
 * history to keep.
 */
export const propertiesOfNewTable = (given: Properties): Properties => ({
  ...newTableProperties,
  ...(!Object.keys(given).some((name) => name.startsWith("history.expire.")) && {
    [snapshotsMaxProperty]: String(newTableSnapshotsMax),
  }),
  ...given,
});

const setting = "iceberg.catalog.uri";
/** The permission to use the AWS keys of the worker's environment or role. */
const machineKeys: Place = {
  setting: "iceberg.catalog.s3.access-key-id",
  kind: "config-provider",
  name: "aws:credentials",
};

/**
 * Connects to the catalog that the configuration names, or else to the one that the worker offers. Returns the
 * catalog's client and all else that a table's writer needs. The *owner* is the user on whose behalf the connector or
 * job runs. `worker.requirePlace` rejects if they may not reach a file, a host or the machine's AWS keys.
 */
export async function openLake(
  config: Config,
  worker: Pick<SinkWorker, "catalog" | "requirePlace"> | undefined,
  logger: Logger,
  use: "read" | "write" = "write",
): Promise<OpenedLake> {
  const options = optionsBelow(config, "iceberg.catalog.");
  const offered = worker?.catalog() ?? null;
  const mayBeFormer = use === "write" && options.uri && offered !== null;
  const uri = mayBeFormer ? await writersCatalogUrl(options.uri!, offered, config) : options.uri || offered?.url;
  if (uri === undefined)
    throw new TableProblem(
      `there is no catalog; set ${setting}, or start one beside this service: blum start --with connect,catalog`,
    );
  // The owner's login is sent only to the worker's own catalog, and only if the user has set no login, headers, prefix
  // or certificates. With such settings, it could reach somebody else.
  const hasConnectionOptions = Object.keys(options).some((name) =>
    /^(token$|credential|rest\.|ssl\.|header\.(?!x-iceberg)|prefix)/i.test(name),
  );
  const workerCatalog =
    offered !== null && normalizedAddress(uri) === normalizedAddress(offered.url) && !hasConnectionOptions
      ? offered
      : null;
  // Without keys of their own, signed requests use the AWS keys of the worker's machine, which needs a permission.
  const isSigned = /true|sigv4/i.test(`${options["rest.sigv4-enabled"]} ${options["rest.auth.type"]}`);
  if (isSigned && !(options["rest.access-key-id"] && options["rest.secret-access-key"]))
    await worker?.requirePlace(machineKeys);
  const tls = workerCatalog?.truststore
    ? tlsFrom({ "ssl.truststore.location": workerCatalog.truststore }, "")
    : tlsFrom(config, "iceberg.catalog.");
  const client = new HttpClient({ tls: () => tls });
  const rest = new RestCatalog({ ...options, uri: workerCatalog?.url ?? uri }, fetchAs(workerCatalog, client));
  const stores = new Stores();
  const isWorkerCatalog = workerCatalog !== null;
  const storeOf = (table: CatalogTable) => checkedStore(stores, table, { options, isWorkerCatalog, worker, use });
  return {
    catalog: {
      async load(name) {
        const table = await rest.load(name);
        // Writers and their maintenance reach the files without the catalog, but load the table before each change.
        const reason = table?.propertiesFor("")[readOnlyProperty];
        if (reason !== undefined && use === "write") throw new LakeUnavailable(reason);
        return table && { metadata: table.metadata, store: storeOf(table) };
      },
      create: (name, table) => rest.create(name, table),
      commit: (name, commit) => rest.commit(name, commit),
    },
    names: rest,
    writtenTables: (writer) => rest.writtenTables(writer),
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger,
    openIndex: (name) => openIndexStore(config["iceberg.tables.index-dir"]?.trim() || null, name),
    close() {
      stores.close();
      client.close();
    },
  };
}

interface StoreAccess {
  /** The settings below `iceberg.catalog.`, without that prefix. */
  readonly options: Properties;
  /** Whether the catalog is the one that the worker offers, and has got the owner's login. */
  readonly isWorkerCatalog: boolean;
  readonly worker: Pick<SinkWorker, "requirePlace"> | undefined;
  readonly use: "read" | "write";
}

/**
 * Opens the store for a table's files. Before a location is used, `requirePlace` checks that the writer's owner may
 * reach its file or host, unless the worker's own catalog has done that. `options` are the user's catalog settings.
 */
function checkedStore(
  stores: Stores,
  { metadata, propertiesFor }: CatalogTable,
  { isWorkerCatalog, options, use, worker }: StoreAccess,
) {
  // A folder in a bucket is checked once. A local file is checked at each use.
  const checkedFolders = new Set<string>();
  const hasStorageOptions = Object.keys(options).some((name) => /^(s3|client)\./.test(name));
  // With this property, the machine's role is asked for keys. So a foreign catalog's value is replaced by the user's.
  const userProvider = { "client.credentials-provider": options["client.credentials-provider"] ?? "" };
  return stores.open(async (location) => {
    const properties = { ...propertiesFor(location), ...(!isWorkerCatalog && userProvider) };
    // The worker's catalog has chosen the table's location, and has checked the owner's permission on the table.
    const isCheckedByCatalog = isWorkerCatalog && isBelow(location, metadata.location) && !hasStorageOptions;
    const stored = storedLocation(location, properties);
    if (!isCheckedByCatalog && !checkedFolders.has(posix.dirname(stored))) {
      for (const place of placesOf(stored, properties, use)) await worker?.requirePlace(place);
      if (localPath(stored) === null) checkedFolders.add(posix.dirname(stored));
    }
    return properties;
  });
}

/**
 * Returns what the writer's owner needs permission for in order to use a location. For a local path, that is the file,
 * and a writer must also be permitted to read it. For a bucket, it is the host, and also the machine's AWS keys if
 * `properties` has no keys.
 */
function placesOf(location: string, properties: Properties, use: "read" | "write"): Place[] {
  const path = localPath(location);
  if (path !== null)
    return [...new Set([use, "read"] as const)].map((operation) => ({ setting, kind: "file", path, operation }));
  const { bucket, credentials, endpoint, isPathStyle, region } = bucketPlaceOf(location, properties);
  const { hostname, port, protocol } = new URL(endpoint ?? `https://s3.${region}.amazonaws.com`);
  const isIpAddress = /^\[|^[\d.]+$/.test(hostname);
  const host = isPathStyle || isIpAddress ? hostname.replace(/^\[|\]$/g, "") : `${bucket}.${hostname}`;
  return [
    hostPlace(setting, host, Number(port) || (protocol === "https:" ? 443 : 80)),
    ...(credentials === null ? [machineKeys] : []),
  ];
}
