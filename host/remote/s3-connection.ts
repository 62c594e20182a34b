// The connection to a bucket of Amazon S3 or of another server with the S3 API. Loads the S3 library at the first request, so that programs without remote
// storage never load it. After a temporary failure the library sends a request again, except uploads from a stream.
import type { S3Client } from "@aws-sdk/client-s3";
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
}

/** How many times a request is tried at most. */
export const s3AttemptsMax = 4;
const connectMsMax = 10_000;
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

  /** `isLean`: whether to use `leanAgents`. Then pass each chunk of a body to `freeChunk`. */
  constructor(at: S3Place, isLean = false) {
    this.isLean = isLean;
    this.at = at;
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
      const agents = this.isLean && (await import("./lean-reads.ts")).leanAgents();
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
        // Do not add checksums: records have their own, and older servers refuse requests with the checksums of the S3 library.
        requestChecksumCalculation: "WHEN_REQUIRED",
        responseChecksumValidation: "WHEN_REQUIRED",
        requestHandler: { connectionTimeout: connectMsMax, socketTimeout: silentMsMax, ...agents },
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
      return await work({ ...(await this.open()), stop });
    } catch (error) {
      if (stop.signal.aborted) throw stop.signal.reason;
      if (error instanceof RemoteStorageError) throw error;
      const { $metadata: answer, message, name } = error as AnsweredError;
      const status = answer?.httpStatusCode;
      const reported = `cannot ${what} ${this.place}${key}: ${name}${status === undefined ? "" : ` (${status})`}: ${message}`;
      const isMissing = name === "NoSuchKey" || name === "NotFound";
      throw new RemoteStorageError(reported, { isMissing, isDenied: name === "AccessDenied", cause: error });
    } finally {
      this.underWay.delete(stop);
    }
  }

  /** One page of the objects whose keys begin with `prefix` and come after `after`. */
  list(prefix: string, after: string | null): Promise<{ key: string; bytes: number; modifiedMs: number }[]> {
    return this.run("list", prefix, async ({ client, library, stop }) => {
      const { Bucket, Key: Prefix } = this.named(prefix);
      const start = after === null ? {} : { StartAfter: this.named(after).Key };
      const answer = await client.send(new library.ListObjectsV2Command({ Bucket, Prefix, ...start }), {
        abortSignal: stop.signal,
      });
      const skipped = Prefix.length - prefix.length;
      return (answer.Contents ?? []).map(({ Key, LastModified, Size }) => ({
        key: Key!.slice(skipped),
        bytes: Size ?? 0,
        modifiedMs: Number(LastModified),
      }));
    });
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
