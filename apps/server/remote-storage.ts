// Creates a node's remote storage (KIP-405) from the settings that Kafka passes to a storage manager, which start with `rsm.config.`. The names are those of
// the common storage managers for Apache Kafka, so that an existing server.properties works unchanged.
import type { Disk } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import type { RemoteStorage } from "@blumfeld/core/tiering";
import { DirectoryStorage, S3Storage } from "@blumfeld/host/remote";
import { StartRefused } from "./base/start-refused.ts";

/**
 * Creates the node's remote storage; null if remote.log.storage.system.enable is off. Throws StartRefused unless the settings name either a bucket or a
 * directory. Does not connect to the storage yet.
 */
export function remoteStorageFrom(settings: BrokerSettings, disk: Disk): RemoteStorage | null {
  if (!settings.get("remote.log.storage.system.enable")) return null;
  const prefix = settings.get("remote.log.storage.manager.impl.prefix");
  const text = (name: string): string | null => settings.textOfUnknown(prefix + name);
  const bucket = text("storage.s3.bucket.name");
  const directory = text("dir");
  if ((bucket === null) === (directory === null))
    throw new StartRefused(
      "unsupported",
      `remote.log.storage.system.enable is true, but ${bucket === null ? "no setting says" : "two settings say"} where segments are stored`,
      `set either ${prefix}storage.s3.bucket.name (a bucket) or ${prefix}dir (a directory)`,
    );
  if (directory !== null) return new DirectoryStorage(disk, directory);
  const accessKeyId = text("storage.aws.access.key.id");
  const secretAccessKey = text("storage.aws.secret.access.key");
  const keyPrefix = text("key.prefix") ?? "";
  return new S3Storage({
    bucket: bucket!,
    prefix: keyPrefix === "" || keyPrefix.endsWith("/") ? keyPrefix : `${keyPrefix}/`,
    endpoint: text("storage.s3.endpoint.url"),
    region: text("storage.s3.region"),
    credentials: accessKeyId === null || secretAccessKey === null ? null : { accessKeyId, secretAccessKey },
    isPathStyle: text("storage.s3.path.style.access.enabled") === "true",
    sendsChecksums: text("storage.aws.checksum.check.enabled") === "true",
  });
}
