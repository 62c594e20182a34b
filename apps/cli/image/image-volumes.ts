// What is mounted into a container: the volume for a node's data, and a properties file.
import { accessSync, constants, existsSync, statSync } from "node:fs";
import { posix } from "node:path";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";

export interface ContainerDisk {
  /** The user of this process. */
  readonly uid: number | undefined;
  exists(path: string): boolean;
  stat(path: string): { readonly dev: number; readonly uid: number };
  access(path: string, mode: number): void;
}

export const containerDisk: ContainerDisk = {
  uid: process.getuid?.(),
  exists: existsSync,
  stat: statSync,
  access: accessSync,
};

export const home = "/var/lib/blumfeld";
const kafkaData = "/var/lib/kafka/data";
const bitnamiData = "/bitnami/kafka/data";
/** Where the images apache/kafka and bitnami/kafka look for a mounted properties file. */
const mountedSettings = ["/mnt/shared/config/server.properties", "/bitnami/kafka/config/server.properties"];
const debeziumData = "/kafka/data";

/** Whether the path, or the nearest folder above it that exists, is on another file system than the image. */
function isOnVolume(path: string, disk: ContainerDisk): boolean {
  if (!disk.exists(path)) return isOnVolume(posix.dirname(path), disk);
  return path !== "/" && disk.stat(path).dev !== disk.stat("/var/lib").dev;
}

export const mountedSettingsFile = (disk = containerDisk): string | undefined =>
  mountedSettings.find((path) => disk.exists(path));

/** Where the data of a node goes unless its settings say so: into the volume that its file has for another image. */
export function dataFolder(environment: CliIo["environment"], disk = containerDisk): string {
  const own = `${home}/data`;
  if (disk.exists(kafkaData) && isOnVolume(kafkaData, disk)) return kafkaData;
  // A node that has its data in the image's own volume keeps it there.
  if (disk.exists(`${own}/meta.properties`)) return own;
  if (isOnVolume(bitnamiData, disk)) return bitnamiData;
  if (isOnVolume(debeziumData, disk)) return `${debeziumData}/${environment.KAFKA_NODE_ID ?? 1}`;
  return own;
}

/** A new data directory inside an existing one would begin an empty cluster, and leave the records unused. */
export function refuseNestedData(directories: readonly string[], disk = containerDisk): void {
  for (const path of directories.map((each) => posix.resolve(each))) {
    const parent = posix.dirname(path);
    if (disk.exists(`${parent}/meta.properties`) && !disk.exists(`${path}/meta.properties`))
      throw new CliFailure(
        `${path} has no data, but ${parent} is a data directory`,
        `move all files of ${parent} into ${path}, or name ${parent} in log.dirs`,
      );
  }
}

/** A volume that another image has filled belongs to that image's user, and a new bind mount to root. */
export function checkOwners(directories: readonly string[], disk = containerDisk): void {
  const nearest = (path: string): string => (path === "/" || disk.exists(path) ? path : nearest(posix.dirname(path)));
  for (const path of directories.map((each) => nearest(posix.resolve(each))).filter((each) => each !== "/")) {
    const own = disk.exists(`${path}/meta.properties`) ? `${path}/meta.properties` : path;
    try {
      disk.access(own, constants.W_OK);
    } catch (error) {
      const { uid } = disk.stat(own);
      if ((error as NodeJS.ErrnoException).code !== "EACCES" || uid === disk.uid) continue;
      // Nobody should be told to change the owner of the image's own folders, such as /var.
      if (!directories.includes(path) && !isOnVolume(path, disk)) continue;
      const asOwner = uid === 0 ? "" : `run the container with user: "${uid}", or `;
      throw new CliFailure(
        `${path} belongs to the user ${uid}, and this process runs as ${disk.uid}`,
        `${asOwner}change the owner: chown -R ${disk.uid} ${path}`,
      );
    }
  }
}
