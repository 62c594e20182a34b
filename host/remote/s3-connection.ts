// The connection to a bucket of Amazon S3 or of another server with the S3 API. Loads the S3 library at the first request, so that programs without remote
// storage never load it. After a temporary failure the library sends a request again, except uploads from a stream.

import { createHash } from "node:crypto";
import type { S3Client } from "@aws-sdk/client-s3";
import { connectionFailureClass, type FailureClass, isOutageStatus, withFailureClass } from "@blumfeld/core/base";
import { RemoteStorageError } from "@blumfeld/core/tiering";

export interface S3Place {
  readonly bucket: string;
  /** The storage adds this text before every key. It is empty or ends with `/`. */
  readonly prefix: string;
  /** The address of the S3 server. Null: Amazon's endpoint for the region. */
  readonly endpoint: string | null;
  /** The region of the bucket. Null: taken from the process's environment and profile. */
  readonly region: string | null;
  /** The access key. Null: taken from the process's environment, its profile or the machine's role. */
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string } | null;
  /** Whether the bucket is part of the path instead of the host name, as most servers other than Amazon's need it. */
  readonly isPathStyle: boolean;
  /** Whether every upload has the header Content-MD5. Otherwise uploads get it once the server has asked for it. */
  readonly sendsChecksums?: boolean;
}

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
  readonly modifiedMs: number;
}

/** How many times a request is tried at most. */
export const s3AttemptsMax = 4;
/** How long the server may send nothing before a request fails. */
const silentMsMax = 60_000;
export type S3Library = typeof import("@aws-sdk/client-s3");

/** What one operation needs: the S3 library, its client, and a controller that aborts the operation's requests when the storage is closed. */
export interface S3Operation {
  readonly library: S3Library;
  readonly client: S3Client;
  readonly stop: AbortController;
}

/**
 * A logger that drops everything. The S3 library would warn on standard error about uploads that it cannot retry and about slow requests, but neither is an
 * error here.
 */
const quiet = { debug() {}, info() {}, warn() {}, error() {} };

export class S3Connection {
  readonly place: string;
  private readonly at: S3Place;
  private readonly isLean: boolean;
  private opened: Promise<{ readonly library: S3Library; readonly client: S3Client }> | null = null;
  /** The abort controllers of the running operations, one for each. */
  private readonly underWay = new Set<AbortController>();
  private isClosed = false;
  private hasWorked = false;
  private sendsChecksums: boolean;

  /** `isLean`: whether to use `leanAgents`. Then pass each chunk of a body to `freeChunk`. */
  constructor(at: S3Place, isLean = false) {
    this.isLean = isLean;
    this.at = at;
    this.sendsChecksums = at.sendsChecksums === true;
    this.place = `s3://${at.bucket}/${at.prefix}`;
  }

  named(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.at.bucket, Key: this.at.prefix + key };
  }

  private open(): Promise<{ readonly library: S3Library; readonly client: S3Client }> {
    // Without this variable the S3 library would tell the operator to upgrade Node.js for the library's next versions. The installed version is pinned, and
    // works.
    process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED ??= "true";
    this.opened ??= import("@aws-sdk/client-s3").then(async (loaded) => {
      const agents = (await import("./s3-agents.ts")).s3Agents(this.isLean);
      // If this code is part of a bundle, the import may have only a default export, which contains the S3 library.
      const library = "S3Client" in loaded ? loaded : (loaded as { readonly default: S3Library }).default;
      const { credentials, endpoint, isPathStyle, region } = this.at;
      const client = new library.S3Client({
        ...(credentials === null ? {} : { credentials }),
        ...(endpoint === null ? {} : { endpoint }),
        // Servers other than Amazon's mostly have no regions, but the S3 library requires one.
        ...(region !== null ? { region } : endpoint !== null ? { region: "us-east-1" } : {}),
        forcePathStyle: isPathStyle,
        maxAttempts: s3AttemptsMax,
        logger: quiet,
        // Some servers and proxies never send "100 Continue", and the S3 library would wait for it as long as for a response.
        expectContinueHeader: false,
        // Older servers refuse requests with the checksums of the S3 library. All take Content-MD5: see `upload`.
        requestChecksumCalculation: "WHEN_REQUIRED",
        responseChecksumValidation: "WHEN_REQUIRED",
        requestHandler: { socketTimeout: silentMsMax, ...agents },
      });
      return { library, client };
    });
    return this.opened;
  }

  /**
   * Runs an operation, which `close` can abort. Its errors become a RemoteStorageError that says what was done (`write`, `read`), to which object, and what the
   * server answered.
   */
  async run<Result>(what: string, key: string, work: (operation: S3Operation) => Promise<Result>): Promise<Result> {
    const stop = new AbortController();
    if (this.isClosed) throw new RemoteStorageError(`cannot ${what} ${this.place}${key}: the storage is closed`);
    this.underWay.add(stop);
    try {
      const result = await work({ ...(await this.open()), stop });
      this.hasWorked = true;
      return result;
    } catch (error) {
      if (stop.signal.aborted) throw stop.signal.reason;
      if (error instanceof RemoteStorageError) throw error;
      const { $metadata: answer, message, name } = error as AnsweredError;
      const status = answer?.httpStatusCode;
      const reported = `cannot ${what} ${this.place}${key}: ${name}${status === undefined ? "" : ` (${status})`}: ${message}`;
      const isMissing = name === "NoSuchKey" || name === "NotFound";
      const failure = new RemoteStorageError(reported, { isMissing, isDenied: name === "AccessDenied", cause: error });
      // Credentials that were found before are configured correctly, so the service that renews them is away.
      const isRenewal = this.hasWorked && name === "CredentialsProviderError";
      throw withFailureClass(failure, isRenewal ? "unavailable" : s3FailureClass(error));
    } finally {
      this.underWay.delete(stop);
    }
  }

  /**
   * Calls `send` with the checksum's header if uploads need one. A bucket with Object Lock refuses an upload without
   * it, which is then sent again. `pieces` returns the upload's bytes.
   */
  async upload<Result>(
    pieces: () => Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
    send: (checksum: { readonly ContentMD5?: string }) => Promise<Result>,
  ): Promise<Result> {
    if (!this.sendsChecksums)
      try {
        return await send({});
      } catch (error) {
        const { $metadata: answer, message } = error as AnsweredError;
        if (answer?.httpStatusCode !== 400 || !/content-?md5|checksum/i.test(message)) throw error;
        this.sendsChecksums = true;
      }
    const hash = createHash("md5");
    for await (const piece of pieces()) hash.update(piece);
    return send({ ContentMD5: hash.digest("base64") });
  }

  /** The first objects whose keys begin with `prefix` and come after `after`. Empty only if there are none. */
  async list(prefix: string, after: string | null): Promise<ListedObject[]> {
    for await (const page of this.pages(prefix, after)) if (page.length > 0) return page;
    return [];
  }

  /** All pages of a listing. Any of them may be short or empty, so only the server can say which is the last. */
  async *pages(prefix: string, after: string | null): AsyncGenerator<ListedObject[], void, undefined> {
    const { Bucket, Key: Prefix } = this.named(prefix);
    const skipped = Prefix.length - prefix.length;
    const first = after === null ? {} : { StartAfter: this.named(after).Key };
    for (let token: string | undefined; ;) {
      const start = token === undefined ? first : { ContinuationToken: token };
      const answer = await this.run("list", prefix, ({ client, library, stop }) =>
        client.send(new library.ListObjectsV2Command({ Bucket, Prefix, ...start }), { abortSignal: stop.signal }),
      );
      yield (answer.Contents ?? []).map(({ Key, LastModified, Size }) => ({
        key: Key!.slice(skipped),
        bytes: Size ?? 0,
        modifiedMs: Number(LastModified),
      }));
      const next = answer.NextContinuationToken;
      if (!(answer.IsTruncated ?? Boolean(next))) return;
      if (!next || next === token)
        throw new RemoteStorageError(
          `cannot list ${this.place}${prefix}: the listing is truncated, but has no new continuation token; the server must support ListObjectsV2`,
        );
      token = next;
    }
  }

  close(): void {
    this.isClosed = true;
    for (const stop of this.underWay) stop.abort(new RemoteStorageError(`${this.place} is closed`));
    this.opened?.then(
      ({ client }) => client.destroy(),
      () => undefined,
    );
  }
}

/** An error of the S3 library, with the HTTP status if there was an answer. */
export type AnsweredError = Error & { $metadata?: { httpStatusCode?: number } };

/** The codes with a status below 500 whose cause may go away: a broken transfer, old credentials, too many requests. */
const passingCodes =
  /Timeout|IncompleteBody|BadDigest|TokenRefresh|Expired|Throttl|SlowDown|OperationAborted|^KMS\..*Internal/i;

/** The class of an error of the S3 library. */
export function s3FailureClass(error: unknown): FailureClass {
  const { $metadata: answer, name } = error as AnsweredError;
  const status = answer?.httpStatusCode;
  if (status === undefined) {
    const isAway = connectionFailureClass((error as NodeJS.ErrnoException).code) === "unavailable";
    return isAway && name !== "CredentialsProviderError" ? "unavailable" : "configuration";
  }
  // 501 says that the server lacks a feature. An error with 200 has occurred after the response had begun.
  const isServersFault = (status >= 500 && status !== 501) || status === 200;
  return isServersFault || isOutageStatus(status) || passingCodes.test(name) ? "unavailable" : "configuration";
}
