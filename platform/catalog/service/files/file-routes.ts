// The part of S3's API with which engines read and write a table's files at the catalog: whole objects and ranges,
// uploads in one or many parts, deletions and short listings. docs/decisions/0082 gives the reasons.
import { createHash } from "node:crypto";
import { mebibyte, type Random } from "@blumfeld/core/base";
import { type Answer, answer, type HttpRequest, type ServiceContext } from "@blumfeld/service";
import type { FileAccess } from "../file-access.ts";
import type { Warehouse } from "../warehouse.ts";
import { element, errorAnswer, S3Error, xmlAnswer } from "./s3-error.ts";
import { uploadedBytes } from "./uploaded-bytes.ts";

export interface FileRouteParts {
  readonly access: FileAccess;
  readonly warehouse: Warehouse;
  readonly random: Random;
}

type Upload = HttpRequest<string, AsyncIterable<readonly Buffer[]>>;

const pieceBytes = mebibyte;
const listedMax = 1_000;
const partsMax = 10_000;
/** Files never change, so clients that compare this time may keep what they have read. */
const fixedModifiedTime = new Date(0);
/**
 * Makes up an ETag from a file's size and location. The suffix `-1` is that of a multipart upload, whose ETag is not a
 * hash of the content.
 */
const etagOf = (location: string, size: number): string =>
  `"${createHash("md5").update(`${size} ${location}`).digest("hex")}-1"`;
const notSupported = (what: string): S3Error =>
  new S3Error(501, "NotImplemented", `The catalog does not serve ${what}.`);

/**
 * Declares the routes of the served bucket, if there is one. Each checks the request's key before it touches a file.
 */
export function declareFileRoutes(http: ServiceContext["http"], parts: FileRouteParts): void {
  const { access, warehouse } = parts;
  const bucket = warehouse.servedBucket;
  if (bucket === null) return;
  const files = new Files(parts);
  /** The requests carry S3's signature in place of a login. The commit that follows a write is what the audit log gets. */
  const options = { isOpen: true, isChange: false } as const;
  const withAccessCheck =
    <Body>(
      operation: "read" | "write",
      handle: (request: HttpRequest<string, Body>, location: string) => Promise<Answer>,
    ) =>
    async (request: HttpRequest<string, Body>): Promise<Answer> => {
      try {
        const key = access.keyOf(request);
        // The path is `/BUCKET/NAME`. A listing has no name, so its prefix is what the key must open.
        const name = decodeURIComponent(request.path.slice(bucket.length + 2));
        const location = `s3://${bucket}/${name || (request.query.get("prefix") ?? "")}`;
        await access.require(key, operation, location);
        return await handle(request, location);
      } catch (error) {
        return errorAnswer(error);
      }
    };
  const read = withAccessCheck<unknown>("read", (request: HttpRequest, location) =>
    request.query.has("prefix") ? files.list(request, location, bucket) : files.read(request, location),
  );
  const filePath: string = `/${bucket}/*`;
  http.route("GET", `/${bucket}` as string, options, read);
  http.route("GET", filePath, options, read);
  http.route(
    "PUT",
    filePath,
    { ...options, body: "stream" },
    withAccessCheck("write", (request: Upload, location) => files.put(request, location)),
  );
  http.route(
    "POST",
    filePath,
    { ...options, body: "bytes" },
    withAccessCheck("write", (request, location) => files.post(request, location)),
  );
  http.route(
    "DELETE",
    filePath,
    options,
    withAccessCheck<unknown>("write", (request, location) => files.remove(request, location)),
  );
}

class Files {
  readonly #warehouse: Warehouse;
  readonly #random: Random;

  constructor({ random, warehouse }: FileRouteParts) {
    this.#warehouse = warehouse;
    this.#random = random;
  }

  /** GetObject and HeadObject, for the whole file or one range. */
  async read({ headers, method }: HttpRequest, location: string): Promise<Answer> {
    const size = await this.#warehouse.sizeOf(location);
    if (size === null) throw new S3Error(404, "NoSuchKey", "The file does not exist.");
    const range = rangeIn(headers.range, size);
    const { end = size, start = 0 } = range ?? {};
    return answer({
      status: range === null ? 200 : 206,
      headers: {
        "content-type": "application/octet-stream",
        "content-length": String(end - start),
        "accept-ranges": "bytes",
        etag: etagOf(location, size),
        "last-modified": fixedModifiedTime.toUTCString(),
        ...(range !== null && { "content-range": `bytes ${start}-${end - 1}/${size}` }),
      },
      body: method === "HEAD" ? null : this.#pieces(location, start, end),
    });
  }

  /**
   * ListObjectsV2. `location` has the request's prefix. Names that continue after the delimiter are listed once, as a
   * common prefix.
   */
  async list({ query }: HttpRequest, location: string, bucket: string): Promise<Answer> {
    const folder = location.slice(0, location.lastIndexOf("/"));
    const countMax = Math.min(listedMax, Number(query.get("max-keys")) || listedMax);
    const after = query.get("continuation-token") ?? query.get("start-after") ?? "";
    const delimiter = query.get("delimiter") ?? "";
    const keyOf = (file: string): string => file.slice(`s3://${bucket}/`.length);
    const names = new Set<string>();
    for await (const file of this.#warehouse.files.list(folder, location.slice(folder.length + 1))) {
      const delimiterAt = delimiter === "" ? -1 : file.indexOf(delimiter, location.length);
      names.add(keyOf(delimiterAt < 0 ? file : file.slice(0, delimiterAt + delimiter.length)));
    }
    const remaining = [...names].filter((name) => name > after).sort();
    const page = remaining.slice(0, countMax);
    const entries: string[] = [];
    for (const name of page) {
      const size = await this.#warehouse.sizeOf(`s3://${bucket}/${name}`);
      // A name that has no size is not a file, so it is listed as a common prefix.
      const facts =
        element("Key", name) + element("Size", size ?? 0) + element("LastModified", fixedModifiedTime.toISOString());
      entries.push(
        size === null ? `<CommonPrefixes>${element("Prefix", name)}</CommonPrefixes>` : `<Contents>${facts}</Contents>`,
      );
    }
    const isTruncated = remaining.length > page.length;
    return xmlAnswer("ListBucketResult", [
      element("Name", bucket),
      element("KeyCount", page.length),
      element("IsTruncated", isTruncated),
      ...(isTruncated ? [element("NextContinuationToken", page.at(-1) ?? "")] : []),
      ...entries,
    ]);
  }

  /** PutObject and UploadPart. A part is a file of its own beside the final one, so any instance can take any part. */
  async put(request: Upload, location: string): Promise<Answer> {
    const { headers, query } = request;
    if (headers["x-amz-copy-source"] !== undefined) throw notSupported("copies");
    if ([...query.keys()].some((name) => !/^(uploadId|partNumber|x-id)$/.test(name)))
      throw notSupported("tags and ACLs of files");
    // Some clients mark a folder by an empty object, which a folder on a disk does not need.
    if (location.endsWith("/")) return answer({ headers: { etag: etagOf(location, 0) } });
    const target = query.has("uploadId") ? partLocation(location, query, Number(query.get("partNumber"))) : location;
    const size = await this.#write(target, uploadedBytes(request));
    return answer({ headers: { etag: etagOf(target, size) } });
  }

  /** CreateMultipartUpload, and CompleteMultipartUpload, which joins the parts into the file and removes them. */
  async post({ body, query }: HttpRequest, location: string): Promise<Answer> {
    if (query.has("uploads"))
      return xmlAnswer("InitiateMultipartUploadResult", [element("UploadId", this.#random.bytes(16).toString("hex"))]);
    if (!query.has("uploadId")) throw notSupported("this request");
    const numbers = Array.from(String(body).matchAll(/<PartNumber>(\d+)</g), ([, number]) => Number(number));
    if (numbers.length === 0 || numbers.some((number, at) => number <= (numbers[at - 1] ?? 0)))
      throw new S3Error(400, "InvalidPartOrder", "The parts must be listed in ascending order.");
    const parts: { location: string; size: number }[] = [];
    // All parts are checked before anything is written. A repeated request finds none, and must not replace the file
    // that the first one has made.
    for (const part of numbers.map((number) => partLocation(location, query, number))) {
      const size = await this.#warehouse.sizeOf(part);
      if (size === null) throw new S3Error(400, "InvalidPart", "A part of the upload does not exist.");
      parts.push({ location: part, size });
    }
    const size = await this.#write(location, this.#joined(parts));
    await this.#removeParts(location, query);
    return xmlAnswer("CompleteMultipartUploadResult", [element("ETag", etagOf(location, size))]);
  }

  /** DeleteObject and AbortMultipartUpload. */
  async remove({ query }: HttpRequest, location: string): Promise<Answer> {
    await (query.has("uploadId") ? this.#removeParts(location, query) : this.#warehouse.files.remove(location));
    return answer({ status: 204 });
  }

  /** Removes the temporary files that hold the parts of the multipart upload that the query names. */
  async #removeParts(location: string, query: URLSearchParams): Promise<void> {
    const start = partsPrefix(location, query);
    const folder = start.slice(0, start.lastIndexOf("/"));
    const { files } = this.#warehouse;
    for await (const part of files.list(folder, start.slice(folder.length + 1))) await files.remove(part);
  }

  /** Resolves with the file's size when it is durable. An existing file is replaced only by a whole one. */
  async #write(location: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
    const upload = await this.#warehouse.replacingFiles.create(location);
    let size = 0;
    try {
      for await (const chunk of chunks) {
        size += chunk.length;
        await upload.write([chunk]);
      }
    } catch (error) {
      await upload.abort();
      throw error;
    }
    await upload.finish();
    return size;
  }

  async *#joined(parts: readonly { location: string; size: number }[]): AsyncGenerator<Uint8Array> {
    for (const { location, size } of parts) yield* this.#pieces(location, 0, size);
  }

  async *#pieces(location: string, from: number, end: number): AsyncGenerator<Uint8Array> {
    for (let start = from; start < end; start += pieceBytes)
      yield await this.#warehouse.files.read(location, { start, end: Math.min(end, start + pieceBytes) });
  }
}

/** What the locations of an upload's parts begin with. */
function partsPrefix(location: string, query: URLSearchParams): string {
  const id = query.get("uploadId") ?? "";
  if (!/^[\da-f]{32}$/.test(id)) throw new S3Error(404, "NoSuchUpload", "The upload does not exist.");
  return `${location}.part-${id}-`;
}

/** The temporary file for one part of a multipart upload. Throws an S3Error if the part's number is invalid. */
function partLocation(location: string, query: URLSearchParams, number: number): string {
  if (!Number.isInteger(number) || number < 1 || number > partsMax)
    throw new S3Error(400, "InvalidArgument", `A part's number is from 1 to ${partsMax}.`);
  return partsPrefix(location, query) + number;
}

/** Parses the header Range. Null if it asks for no single range, and so for the whole file. */
function rangeIn(header: string | undefined, size: number): { start: number; end: number } | null {
  const [, first, last] = /^bytes=(\d*)-(\d*)$/.exec(header ?? "") ?? [];
  if (!first && !last) return null;
  // `bytes=-N` asks for the last N bytes. In the header the last byte is included, and `end` is the one after it.
  const start = first ? Number(first) : Math.max(0, size - Number(last));
  const end = first && last ? Math.min(size, Number(last) + 1) : size;
  if (start >= end) throw new S3Error(416, "InvalidRange", `The file has ${size} bytes.`);
  return { start, end };
}
