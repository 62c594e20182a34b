// The folder in which the services of `blum start` keep what is not in Kafka: the state of SQL jobs, their locks, and
// the ports that they had. It lies beside the broker's data and not in it, because Apache Kafka refuses a data
// directory with other folders. Only its owner may read it.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { makePrivateFolder, recordFolderPath } from "@blumfeld/host/disk";

export interface ServicesFolder {
  /** The folder of this cluster's services. */
  readonly path: string;
  /** What the user should know about the folder. */
  readonly warnings: readonly string[];
}

/**
 * Creates or opens `DATA-services/CLUSTER_ID`. If the data is deleted and a new cluster begins, the old cluster's jobs
 * must not continue at their old offsets, so each cluster has its own folder. Throws the system's error if the folder
 * cannot be written.
 */
export function openServicesFolder(dataDirectory: string, clusterId: string): ServicesFolder {
  const data = resolve(dataDirectory);
  const root = `${data}-services`;
  const path = join(root, encodeURIComponent(clusterId));
  const isNew = !existsSync(path);
  makePrivateFolder(path);
  // The folder is often inside a program's repository. `git add .` must not add the passwords of jobs.
  writeFileSync(join(root, ".gitignore"), "*\n");
  recordFolderPath(path);
  const warnings = (isNew ? readdirSync(root) : [])
    .filter((name) => hasJobs(join(root, name, "sql")))
    .map(
      (name) => `the SQL jobs in ${join(root, name)} belong to another cluster than ${data}, so they do not continue`,
    );
  if (statSync(data).dev !== statSync(dirname(data)).dev)
    warnings.push(
      `${data} is a mounted volume, and SQL jobs are stored outside it, in ${root}; choose another folder with --set sql.state.dir=FOLDER`,
    );
  return { path, warnings };
}

const hasJobs = (folder: string): boolean =>
  existsSync(folder) && readdirSync(folder).some((name) => /^[0-9a-f]{32}$/.test(name));

/** The port on which the service listened the last time; null if that is not known. */
export function lastPortOf(folder: string, service: string): number | null {
  const file = join(folder, `${service}.port`);
  const port = existsSync(file) ? Number(readFileSync(file, "utf8")) : 0;
  return Number.isInteger(port) && port > 0 && port < 65_536 ? port : null;
}

export function notePort(folder: string, service: string, port: number): void {
  if (lastPortOf(folder, service) !== port) writeFileSync(join(folder, `${service}.port`), `${port}\n`);
}
