// What a location means. Iceberg's locations look like URLs, but nothing in them is escaped.
import type { S3Place } from "@blumfeld/host/remote";
import { type Properties, TableProblem } from "@blumfeld/iceberg/format";

/**
 * The path that `file:/…`, `file:///…` or a plain absolute path names, without the slash before a Windows drive. Null
 * if the location is not on this machine.
 */
export function localPath(location: string): string | null {
  const path = location.replace(/^file:(\/\/(?=\/))?/, "");
  return /^\/(?!\/)/.test(path) ? path.replace(/^\/(?=[A-Za-z]:\/)/, "") : null;
}

/** Splits an S3 location into its bucket and its key. Throws a TableProblem for any other location. */
export function objectOf(location: string): { readonly bucket: string; readonly key: string } {
  const [, bucket, key = ""] = /^s3[an]?:\/\/([\w.-]+)(?:\/(.*))?$/s.exec(location) ?? [];
  if (bucket !== undefined) return { bucket, key };
  throw new TableProblem(`the location ${location} is not supported; use file:///FOLDER or s3://BUCKET/PREFIX`);
}

/** Whether a location is inside a folder, however the two spell their scheme. One with `..` in it never is. */
export function isBelow(location: string, folder: string): boolean {
  const plain = (text: string): string => localPath(text) ?? text.replace(/^s3[an]:/, "s3:");
  return !location.split(/[/\\]/).includes("..") && plain(location).startsWith(plain(folder).replace(/\/?$/, "/"));
}

/**
 * How to reach the bucket of a location, by the properties of Iceberg's S3FileIO. `credentials` is null if the
 * properties have no keys.
 */
export function bucketPlaceOf(location: string, properties: Properties): S3Place & { readonly region: string } {
  const {
    "s3.access-key-id": accessKeyId,
    "s3.secret-access-key": secretAccessKey,
    "s3.session-token": sessionToken,
  } = properties;
  const endpoint = properties["s3.endpoint"] || null;
  const pathStyleAccess = properties["s3.path-style-access"]?.toLowerCase();
  return {
    bucket: objectOf(location).bucket,
    prefix: "",
    endpoint,
    region: properties["client.region"] || properties["s3.region"] || process.env.AWS_REGION || "us-east-1",
    credentials:
      accessKeyId && secretAccessKey ? { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) } : null,
    isPathStyle: pathStyleAccess === undefined ? endpoint !== null : pathStyleAccess === "true",
    ...(properties["s3.checksum-enabled"]?.toLowerCase() === "true" && { sendsChecksums: true }),
  };
}

/**
 * Returns the AWS keys from the environment variables. Throws if there are none, with an error that names the settings
 * in `instead` as the other way to give them.
 */
export function environmentKeys(instead: string) {
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  } = process.env;
  if (accessKeyId && secretAccessKey) return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  throw new TableProblem(
    `there are no AWS keys; set the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or ${instead}`,
  );
}

/**
 * A catalog that serves the files of a folder calls it a bucket with this name, because readers can only fetch files
 * from another machine if their locations begin with `s3://`.
 */
export const servedBucket = "blumfeld-lake";
/** The property with which such a catalog tells Blumfeld's own services the folder, so that they can use it directly. */
export const servedFolderProperty = "s3.blumfeld.folder";

/**
 * Where a file really is. A catalog that serves a folder as S3 gives its files locations in a made-up bucket, and this
 * maps them back to the folder if the properties name it. Other locations are returned unchanged.
 */
export function storedLocation(location: string, properties: Properties): string {
  const folder = properties[servedFolderProperty];
  const start = `s3://${servedBucket}/`;
  return folder && location.startsWith(start) ? `${folder}/${location.slice(start.length)}` : location;
}

/** A catalog that serves files says so with this property of its configuration. */
export const servesFilesProperty = "blumfeld.serves-files";

/** Whether a location is in a folder, also if a catalog serves that. Such files are lost with their machine. */
export const isInFolder = (location: string): boolean =>
  localPath(location) !== null || location.startsWith(`s3://${servedBucket}/`);

/** With this property of a loaded table, a catalog says why the table's files must not be changed. */
export const readOnlyProperty = "blumfeld.read-only";
/** The property of a catalog's configuration with the addresses of the catalogs of which it is a copy. */
export const formerUrlsProperty = "blumfeld.former-urls";
/** Set by a catalog whose listing of tables takes the parameter `writer`. Others would ignore it, and list all. */
export const listsByWriterProperty = "blumfeld.lists-by-writer";
