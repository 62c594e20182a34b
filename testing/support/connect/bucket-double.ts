// A stand-in for an S3 server in tests of faults: whole objects, uploads in parts, lists, and refusals when a test says so. What a real server answers is
// tested by `npm run check -- compat connect-lake`.
import type { IncomingMessage } from "node:http";
import { startHttpServer, type TestServer } from "../http-server.ts";

export class BucketDouble {
  /** The finished objects by their keys. */
  readonly objects = new Map<string, Buffer>();
  /** The XML with an object's tags, by the object's key. */
  readonly tags = new Map<string, string>();
  readonly uploads = new Map<string, Buffer[]>();
  /**
   * Decides for each request whether it is refused with status 500 (`refused`), carried out without an answer (`lost`), or answered only with the first half of
   * the body (`half`), or answered by a proxy with a page and the status 200 (`page`).
   */
  fault: (request: string, range?: string) => "refused" | "lost" | "half" | "page" | null = () => null;
  /** Without the permission to list, S3 also denies the read of a missing object. */
  mayList = true;
  /** How many requests have come. */
  callCount = 0;
  readonly #modified = new Map<string, string>();
  #server!: TestServer;
  #uploadCount = 0;

  private constructor() {}

  static async start(): Promise<BucketDouble> {
    const double = new BucketDouble();
    double.#server = await startHttpServer((request, response, sent) => {
      double.callCount++;
      const fault = double.fault(`${request.method} ${request.url}`, request.headers.range);
      if (fault === "refused") return void response.writeHead(500).end("<Error><Code>InternalError</Code></Error>");
      if (fault === "page")
        return void response.writeHead(200, { "content-type": "text/html" }).end("<html>Sign in</html>");
      const { body = "", headers = {}, status = 200 } = double.#answer(request, sent);
      if (fault === "lost") request.socket.destroy();
      else if (fault === "half")
        response
          .writeHead(status, { ...headers, "content-length": body.length })
          .write(body.slice(0, body.length / 2), () => request.socket.destroy());
      else response.writeHead(status, headers).end(body);
    });
    return double;
  }

  get url(): string {
    return this.#server.url;
  }

  /** The settings with which the S3 connectors find this bucket. */
  get settings(): Record<string, string> {
    return {
      "store.url": this.#server.url,
      "s3.bucket.name": "lake",
      "aws.access.key.id": "who",
      "aws.secret.access.key": "what",
    };
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.#server[Symbol.asyncDispose]();
  }

  #answer({ headers, method, url }: IncomingMessage, body: Buffer): Answer {
    const { pathname, searchParams: query } = new URL(url!, "http://double");
    const key = decodeURIComponent(pathname).replace(/^\/lake\/?/, "");
    const upload = query.get("uploadId");
    if (method === "POST" && upload === null) {
      const id = `upload-${++this.#uploadCount}`;
      this.uploads.set(id, []);
      return { body: `<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>` };
    }
    if (upload !== null) return this.#part(method!, key, upload, Number(query.get("partNumber")), body);
    if (method === "PUT" && query.has("tagging")) this.tags.set(key, body.toString());
    else if (method === "PUT" && headers["if-none-match"] === "*" && this.objects.has(key))
      return { status: 412, body: "<Error><Code>PreconditionFailed</Code></Error>" };
    else if (method === "PUT") {
      this.objects.set(key, body);
      this.#modified.set(key, new Date().toUTCString());
      return { headers: { etag: '"whole"' } };
    } else if (!this.mayList && method !== "DELETE" && !this.objects.has(key))
      return { status: 403, body: "<Error><Code>AccessDenied</Code></Error>" };
    else if (method === "HEAD" && this.#modified.has(key))
      return { headers: { "last-modified": this.#modified.get(key)! } };
    else if (key === "") return this.#list(query.get("prefix") ?? "", query.get("start-after") ?? "");
    else if (method === "GET") {
      const found = this.objects.get(key);
      if (found === undefined) return { status: 404, body: "<Error><Code>NoSuchKey</Code></Error>" };
      const [, first = 0, last = found.length - 1] = /bytes=(\d+)-(\d+)?/.exec(headers.range ?? "") ?? [];
      const part = found.subarray(Number(first), Number(last) + 1);
      if (headers.range === undefined) return { body: part };
      const range = `bytes ${first}-${Number(first) + part.length - 1}/${found.length}`;
      return { status: 206, body: part, headers: { "content-range": range } };
    } else if (method === "DELETE") this.objects.delete(key);
    return {};
  }

  #part(method: string, key: string, upload: string, part: number, body: Buffer): Answer {
    const parts = this.uploads.get(upload);
    if (parts === undefined) return { status: 404, body: "<Error><Code>NoSuchUpload</Code></Error>" };
    if (method === "PUT") {
      parts[part - 1] = body;
      return { headers: { etag: `"${part}"` } };
    }
    this.uploads.delete(upload);
    if (method === "DELETE") return { status: 204 };
    this.objects.set(key, Buffer.concat(parts));
    return { body: "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>" };
  }

  #list(prefix: string, after: string): Answer {
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix) && key > after).sort();
    const contents = keys
      .slice(0, 1000)
      .map((key) => `<Contents><Key>${key}</Key><Size>${this.objects.get(key)!.length}</Size></Contents>`);
    return { body: `<ListBucketResult>${contents.join("")}</ListBucketResult>` };
  }
}

interface Answer {
  readonly status?: number;
  readonly body?: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
}
