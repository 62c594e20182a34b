// The metadata files of the tables, and the places of new tables.

import { resolve, sep } from "node:path";
import { gzipSync } from "node:zlib";
import { type Random, RecentMap, sideBySide } from "@blumfeld/core/base";
import { writeExact } from "@blumfeld/core/json";
import { realPath } from "@blumfeld/host/disk";
import {
  FileMissing,
  metadataBytesMax,
  metadataText,
  numberProperty,
  type Properties,
  parseMetadataFile,
  readMetadata,
  removalBounds,
  type Store,
  type TableMetadata,
  TableProblem,
  versionOf,
  writeWhole,
} from "@blumfeld/iceberg/format";
import {
  bucketPlaceOf,
  isBelow,
  localPath,
  objectOf,
  Stores,
  servedBucket,
  servedFolderProperty,
  storedLocation,
} from "../stores/index.ts";
import type { Name, TableEntry } from "./state.ts";

export interface MetadataFile {
  readonly location: string;
  readonly metadata: TableMetadata;
  /** The metadata as JSON. */
  readonly text: string;
}

export class Warehouse {
  readonly root: string;
  /** What clients need to reach the store. */
  readonly addresses: Properties = {};
  /** The store's keys, if `s3.share-keys` hands them to clients. */
  readonly keys: Properties = {};
  /** The bucket whose files the catalog serves to readers. Null if it serves none. */
  readonly servedBucket: string | null;
  readonly files: Store;
  readonly #stores = new Stores();
  readonly #properties: Properties;
  /** Null if the warehouse is a bucket. */
  readonly folder: string | null;
  readonly #random: Random;
  readonly #fileBytesMax: number;
  readonly #recent = new RecentMap<string, MetadataFile>(16);

  /**
   * Opens the warehouse at `place`, which is a folder or a URL. With `serve.files`, the catalog serves the files as an
   * S3 server, so tables in a folder get locations in a made-up bucket, `servedBucket`, which are mapped back to the
   * folder. For a real bucket, it collects the `addresses`, and if configured the `keys`, that clients are told.
   */
  constructor(place: string, settings: Properties, random: Random, fileBytesMax = metadataBytesMax) {
    // A scheme has at least two letters, so that a Windows drive such as `C:` is taken for a folder.
    const root = /^\w\w+:/.test(place) ? place : `file://${resolve(place).replaceAll(sep, "/").replace(/^\/?/, "/")}`;
    const isServed = settings["serve.files"]?.toLowerCase() === "true";
    const folder = localPath(root) === null ? null : root.replace(/\/+$/, "");
    this.root = isServed && folder !== null ? `s3://${servedBucket}` : root.replace(/\/+$/, "");
    this.folder = folder;
    this.servedBucket = isServed ? objectOf(this.root).bucket : null;
    this.#random = random;
    this.#fileBytesMax = fileBytesMax;
    // Tables that were created while the folder was served keep their locations, so these are always understood.
    this.#properties = { ...settings, [servedFolderProperty]: folder ?? "" };
    this.files = this.#stores.open(() => this.#properties);
    if (folder !== null) return;
    const { isPathStyle, region } = bucketPlaceOf(root, settings);
    const only = (names: RegExp) => Object.fromEntries(Object.entries(settings).filter(([name]) => names.test(name)));
    const provider = settings["client.credentials-provider"];
    this.addresses = {
      ...only(/^s3\.endpoint$/),
      ...(provider && { "client.credentials-provider": `software.amazon.awssdk.auth.credentials.${provider}` }),
      "s3.path-style-access": String(isPathStyle),
      "client.region": region,
      "s3.region": region,
    };
    if (settings["s3.share-keys"] === "true") this.keys = only(/^s3\.(access-key-id|secret-access-key)$/);
  }

  get hasEndpoint(): boolean {
    return Boolean(this.#properties["s3.endpoint"]);
  }

  /** Like `files`, but a new file appears whole, and replaces one with its name. */
  get replacingFiles(): Store {
    const { files } = this;
    return {
      ...files,
      create: (location) => files.create(location, `.draft-${this.#random.bytes(8).toString("hex")}`),
    };
  }

  /** What a client needs to know to reach the files below this location without the catalog. */
  addressesOf(location: string): Properties {
    const isMapped = storedLocation(`${location}/`, this.#properties) !== `${location}/`;
    return { ...this.addresses, ...this.keys, ...(isMapped && { [servedFolderProperty]: this.folder ?? "" }) };
  }

  /** Whether a location is inside the warehouse. A served folder has its files under two names, and both count. */
  contains(location: string): boolean {
    return isBelow(storedLocation(location, this.#properties), this.folder ?? this.root);
  }

  /** Where a table's files are now, if the warehouse's folder was moved or copied with them. Otherwise null. */
  async movedLocationOf({ isRegistered, location, "metadata-location": file }: TableEntry): Promise<string | null> {
    const former = localPath(location);
    if (this.folder === null || former === null || isRegistered || this.contains(location)) return null;
    if (!file.startsWith(`${location}/`)) return null;
    const moved = await this.#findByEnding(location, file.slice(location.length));
    if (moved === null) return null;
    // A link may lead to the same folder. One that cannot be entered, such as another user's, is not the same.
    const real = await realPath(former).catch(() => null);
    return real === (await realPath(localPath(moved)!)) ? null : moved;
  }

  /** The warehouse's former path is not stored, so each ending of the location is tried, the longest first. */
  async #findByEnding(location: string, metadataFile: string): Promise<string | null> {
    // Neither the scheme nor a drive can be the name of a folder.
    const names = location.replace(/^(?:file:)?\/*(?:[a-z]:\/)?/i, "").split("/");
    for (const index of names.keys()) {
      const candidate = [this.folder, ...names.slice(index)].join("/");
      if (!this.contains(candidate)) continue;
      try {
        await this.files.read(candidate + metadataFile, { start: 0, end: 1 });
        return candidate;
      } catch (error) {
        if (!(error instanceof FileMissing)) throw error;
      }
    }
    return null;
  }

  sizeOf(location: string): Promise<number | null> {
    return this.#stores.sizeOf(location, this.#properties);
  }

  /**
   * The location of a new table. The UUID gives it a folder of its own, even if a dropped or renamed table had its
   * name.
   */
  locationFor(name: Name, uuid: string): string {
    const readable = name.map((level) => level.replace(/[^\w-]/g, "_")).join(".");
    return `${this.root}/${readable.slice(0, 150)}-${uuid}`;
  }

  newMetadataLocation(location: string, version: number): string {
    const name = `${String(version).padStart(5, "0")}-${this.#random.bytes(16).toString("hex")}`;
    return `${location}/metadata/${name}.metadata.json`;
  }

  /** Creates the local folder into which DuckDB writes the manifests of a staged table. A bucket needs none. */
  async prepareFolder(location: string): Promise<void> {
    if (localPath(location) === null) return;
    // A store creates folders only for a file.
    const upload = await this.files.create(this.newMetadataLocation(location, 0), ".draft");
    await upload.abort();
  }

  /** Reads a metadata file. These never change, so the last few are cached. */
  async read(location: string): Promise<MetadataFile> {
    const cached = this.#recent.get(location);
    if (cached !== undefined) return cached;
    const json = parseMetadataFile(location, await this.files.read(location));
    const file = { location, metadata: readMetadata(json), text: writeExact(json) };
    this.#recent.set(location, file);
    return file;
  }

  /** Writes the next metadata file of a table, with the following version number and with `former` in its log. */
  async write(
    next: TableMetadata,
    former: MetadataFile | null,
    number = versionOf(former?.location ?? "") + 1,
  ): Promise<MetadataFile> {
    const keptCount = Math.max(1, numberProperty(next.properties, "write.metadata.previous-versions-max", 100));
    const newLogEntries =
      former === null ? [] : [{ "timestamp-ms": former.metadata["last-updated-ms"], "metadata-file": former.location }];
    const metadata = { ...next, "metadata-log": [...next["metadata-log"], ...newLogEntries].slice(-keptCount) };
    const location = this.newMetadataLocation(next.location, number);
    const file = { location, metadata, text: metadataText(metadata) };
    if (file.text.length > this.#fileBytesMax)
      throw new TableProblem(
        `the metadata would have ${file.text.length} bytes, and ${this.#fileBytesMax} are allowed; expire snapshots`,
      );
    await writeWhole(this.files, location, Buffer.from(file.text));
    if (former !== null) this.#recent.delete(former.location);
    this.#recent.set(location, file);
    return file;
  }

  /** Removes the metadata files that a commit has pushed out of the table's log, if the table asks for that. */
  async removeOutdated(before: TableMetadata, after: TableMetadata): Promise<void> {
    if (after.properties["write.metadata.delete-after-commit.enabled"] !== "true") return;
    const kept = new Set(after["metadata-log"].map((entry) => entry["metadata-file"]));
    const logged = before["metadata-log"].map((entry) => entry["metadata-file"]);
    const outdated = logged.filter((file) => !kept.has(file) && isBelow(file, after.location));
    await sideBySide(outdated, (file) => this.files.remove(file), removalBounds);
  }

  /**
   * Writes a cached metadata file again if the store has lost it, and resolves with whether it has. Otherwise the table
   * would look whole until the next restart. `isCurrent` tells a loss from a removal by a commit or a purge.
   */
  async restore({ location, text }: MetadataFile, isCurrent: () => boolean): Promise<boolean> {
    try {
      await this.files.read(location, { start: 0, end: 1 });
      return false;
    } catch (error) {
      if (!(error instanceof FileMissing)) throw error;
    }
    if (!isCurrent()) return false;
    const isZipped = /\.gz(\.metadata\.json)?$/.test(location);
    await writeWhole(this.files, location, isZipped ? gzipSync(text) : Buffer.from(text));
    return true;
  }

  /** Removes all files below a table's location. */
  async purge(location: string): Promise<void> {
    await sideBySide(this.files.list(location, ""), (file) => this.files.remove(file));
  }

  close(): void {
    this.#stores.close();
  }
}
