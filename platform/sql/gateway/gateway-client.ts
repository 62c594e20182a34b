// A client of Flink's SQL gateway: submits statements and reads their results, page by page.

import { backoffMs, sleep } from "@blumfeld/core/base";
import { type Json, type JsonObject, parseJson, writeJson } from "@blumfeld/core/json";
import { callHttp, type HttpFetch } from "@blumfeld/host/http";
import { systemTimers } from "@blumfeld/host/process";
import type { ShownNotice } from "@blumfeld/service/notices";

export interface GatewayColumn {
  readonly name: string;
  readonly logicalType: { readonly type: string };
}

export interface GatewayPage {
  readonly columns: readonly GatewayColumn[];
  readonly isQueryResult: boolean;
  readonly hasContent: boolean;
  /** What the user should know about the statement. Only Blumfeld's gateway sends this, with each page. */
  readonly warnings?: readonly string[];
  readonly jobId: string | null;
  readonly rows: readonly { readonly kind: string; readonly fields: readonly (string | null)[] }[];
}

/** The figures that Blumfeld's gateway adds to Flink's fields of a job. */
export interface JobFigures {
  /** How many rows all sources have delivered per second, in the last ten seconds. */
  readonly "rows-per-second": number;
  /** The lag of the job's Kafka sources, in records. Null if none of them knows its lag. */
  readonly "pending-records": number | null;
  /** The lowest watermark of the job's steps, in milliseconds since 1970. Null if there is none. */
  readonly watermark: number | null;
  readonly "state-records": number;
  /** The size of the stored state, as of the last checkpoint. */
  readonly "state-bytes": number;
}

/** A job in the answer to `/jobs/overview`. Flink's JobManager sends none of the figures. */
export interface ListedJob extends Partial<JobFigures> {
  readonly jid: string;
  readonly name: string;
  readonly state: string;
  readonly "start-time": number;
  readonly notices?: readonly ShownNotice[];
  /** The last failure, even if the job runs again. */
  readonly error?: string | null;
  readonly restarts?: number;
  /** Its `pipeline.name`, or else the tables that it reads and writes. */
  readonly title?: string;
  /** The project that declares the job. */
  readonly project?: string;
  /** The name of the materialized table that it keeps, as a statement has to write it. */
  readonly "materialized-table"?: string;
  /** The paths of the fields that it reads, by their topics. */
  readonly "read-fields"?: Readonly<Record<string, readonly string[]>>;
  readonly tables?: readonly {
    readonly name?: string;
    readonly connector?: string;
    readonly use: "read" | "write";
    readonly topics?: readonly string[];
  }[];
  readonly "checkpoint-time"?: number | null;
  /** Whether the job has yet to catch up, to replace an outdated job or the old rows of its table. */
  readonly "is-rebuilding"?: boolean;
  /** Whether the job has yet to commit the results of the input that existed at its start. */
  readonly "is-behind"?: boolean;
}

export interface GatewayClientOptions {
  /** The gateway's address, such as `http://localhost:8083`. */
  readonly url: string;
  readonly fetch?: HttpFetch | undefined;
  /** Replaces the wait between two polls of an empty result, and before a retry. */
  readonly sleep?: (ms: number) => Promise<void>;
}

/** The gateway has refused a request, or the statement in the request. */
export class GatewayFailure extends Error {
  override readonly name = "GatewayFailure";
  readonly nextStep: string;
  /** The HTTP status with which the gateway has refused. Null if the failure is of another kind. */
  readonly status: number | null;

  constructor(message: string, nextStep = "", status: number | null = null) {
    super(message);
    this.status = status;
    this.nextStep = nextStep;
  }
}

interface ResultAnswer {
  readonly resultType: "NOT_READY" | "PAYLOAD" | "EOS";
  readonly isQueryResult?: boolean;
  readonly jobID?: string;
  readonly resultKind?: string;
  readonly warnings?: readonly string[];
  readonly results?: { readonly columns: readonly GatewayColumn[]; readonly data: GatewayPage["rows"] };
  readonly nextResultUri?: string;
}

const requestMsMax = 60_000;
/** After this time, the gateway responds that a statement has no result yet. Flink's does so at once. */
const waitSeconds = 30;
const pollMsMin = 20;
const pollMsMax = 500;
/** A session outlasts a short overload, because its end would also end its query. Calls without one fail immediately. */
const sessionRetriesMax = 3;
const retrySecondsMax = 10;

interface RequestOptions extends GatewayClientOptions {
  /** How often a request is sent again if the gateway asks for that. Default: 0. */
  readonly retriesMax?: number;
}

const pause = (options: GatewayClientOptions, ms: number): Promise<void> =>
  options.sleep?.(ms) ?? sleep(systemTimers, ms);

export class GatewayClient {
  readonly #options: RequestOptions;
  readonly #session: string;

  private constructor(options: RequestOptions, session: string) {
    this.#options = options;
    this.#session = session;
  }

  /** Opens a session on the gateway. `properties` are the session's settings, like those of SET. */
  static async open(
    given: GatewayClientOptions,
    properties: Readonly<Record<string, string>> = {},
  ): Promise<GatewayClient> {
    const options = { ...given, retriesMax: sessionRetriesMax };
    const { versions } = (await findOut(options, "/api_versions")) as { readonly versions?: readonly string[] };
    if (versions?.includes("V2") !== true) {
      throw new GatewayFailure(
        `${options.url} is not a SQL gateway of Flink 1.17 or later`,
        "name the address of the gateway, not that of the cluster",
      );
    }
    const { sessionHandle } = (await call(options, "POST", "/v2/sessions", { properties })) as {
      readonly sessionHandle: string;
    };
    return new GatewayClient(options, `/v2/sessions/${sessionHandle}`);
  }

  /**
   * Runs a statement and yields the pages of its result. If the caller stops reading, the gateway ends the statement's
   * job. With the row format JSON, each field is the JSON text of its value.
   */
  async *run(statement: string, rowFormat: "JSON" | "PLAIN_TEXT" = "PLAIN_TEXT"): AsyncGenerator<GatewayPage> {
    const { operationHandle } = (await call(this.#options, "POST", `${this.#session}/statements`, { statement })) as {
      readonly operationHandle: string;
    };
    const operation = `${this.#session}/operations/${operationHandle}`;
    try {
      let next: string | undefined = `${operation}/result/0?wait=${waitSeconds}&rowFormat=${rowFormat}`;
      let emptyCount = 0;
      while (next !== undefined) {
        const response = await request(this.#options, "GET", next);
        const result = response.json as ResultAnswer;
        const data = result.results?.data ?? [];
        const rows = rowFormat === "JSON" && data.length > 0 ? jsonRowsIn(response.text()) : data;
        if (result.resultType !== "NOT_READY") yield pageOf(result, rows);
        if (result.resultType === "EOS") return;
        next = result.nextResultUri ?? next;
        emptyCount = rows.length > 0 ? 0 : emptyCount + 1;
        if (rows.length === 0) await pause(this.#options, backoffMs(pollMsMin, pollMsMax, emptyCount));
      }
    } finally {
      await call(this.#options, "DELETE", `${operation}/close`).catch(() => {});
    }
  }

  /** Keeps the session alive. A gateway closes a session that had no request for some time, by default for ten minutes. */
  async heartbeat(): Promise<void> {
    await call(this.#options, "POST", `${this.#session}/heartbeat`);
  }

  async close(): Promise<void> {
    await call(this.#options, "DELETE", this.#session);
  }
}

/** Lists the jobs of Blumfeld's gateway, or of Flink's JobManager. This needs no session. */
export async function listJobs(options: Pick<GatewayClientOptions, "fetch" | "url">): Promise<readonly ListedJob[]> {
  const { jobs } = (await findOut(options, "/jobs/overview")) as { readonly jobs?: readonly ListedJob[] };
  if (jobs === undefined)
    throw new GatewayFailure(
      `${options.url} does not respond with a list of jobs`,
      "for the jobs of a Flink cluster, name the cluster's address, usually with port 8081, not that of its gateway",
    );
  return jobs;
}

/** The last failure of a job, and the Kafka record that it is about. */
export interface JobFailure {
  readonly error?: string | null;
  readonly "failed-record"?: {
    readonly position: string;
    readonly key?: string | null;
    readonly value?: string | null;
  } | null;
}

type Gateway = Pick<GatewayClientOptions, "fetch" | "url">;

const jobPath = (job: string): string => `/jobs/${encodeURIComponent(job)}`;

export const describeJobFailure = async (options: Gateway, job: string): Promise<JobFailure> =>
  (await call(options, "GET", jobPath(job))) as JobFailure;

/** `position`: that of the job's `failed-record`. */
export async function skipJobRecord(options: Gateway, job: string, position: string): Promise<void> {
  await call(options, "PATCH", `${jobPath(job)}?${new URLSearchParams({ mode: "skip", record: position })}`);
}

export async function cancelJob(options: Gateway, job: string): Promise<void> {
  await call(options, "PATCH", jobPath(job));
}

/** Dismisses the notice of a job with this subject or, with null, all stored ones. Resolves with their subjects. */
export async function dismissJobNotices(
  options: Pick<GatewayClientOptions, "fetch" | "url">,
  job: string,
  subject: string | null,
): Promise<readonly string[]> {
  const query = subject === null ? "" : `?${new URLSearchParams({ subject })}`;
  const answer = await call(options, "DELETE", `${jobPath(job)}/notices${query}`);
  return (answer as { readonly dismissed: readonly string[] }).dismissed;
}

const pageOf = (
  { isQueryResult = false, jobID, resultKind, results, warnings }: ResultAnswer,
  rows: GatewayPage["rows"],
): GatewayPage => ({
  columns: results?.columns ?? [],
  isQueryResult,
  hasContent: resultKind === "SUCCESS_WITH_CONTENT",
  jobId: jobID ?? null,
  rows,
  ...(warnings && { warnings }),
});

/** Takes the rows from a response's text, because JSON.parse rounds long numbers. */
function jsonRowsIn(text: string): GatewayPage["rows"] {
  const results = (parseJson(text) as JsonObject).get("results") as JsonObject;
  return (results.get("data") as readonly JsonObject[]).map((row) => ({
    kind: row.get("kind") as string,
    fields: (row.get("fields") as readonly Json[]).map((field) => writeJson(field)),
  }));
}

/** Asks for a path that the server may not have, because the user has named another server of Flink. The answer is then an empty object. */
const findOut = (options: RequestOptions, path: string): Promise<unknown> =>
  call(options, "GET", path).catch((error: unknown) => {
    if (error instanceof GatewayFailure && error.status === 404) return {};
    throw error;
  });

const call = async (...args: Parameters<typeof request>): Promise<unknown> => (await request(...args)).json;

async function request(
  options: RequestOptions,
  method: string,
  path: string,
  body?: unknown,
): Promise<{ readonly json: unknown; text(): string }> {
  const { fetch, retriesMax = 0, url } = options;
  const address = url.replace(/\/+$/, "") + path;
  const headers: Record<string, string> = body === undefined ? {} : { "content-type": "application/json" };
  const sent = { method, headers, body: body === undefined ? null : JSON.stringify(body) };
  const response = await callHttp(address, { ...sent, fetch, timeoutMs: requestMsMax }).catch(({ message }: Error) => {
    throw new GatewayFailure(
      `no SQL gateway responds at ${url}: ${message}`,
      "start one with `blum sql start`, or with `bin/sql-gateway.sh start` in Flink's folder, or name another with --gateway URL",
    );
  });
  // With this header, the gateway has not carried out the request, for example because it could not check the login.
  const retrySeconds = response.status === 503 ? Number(response.headers.get("retry-after")) : 0;
  if (retriesMax > 0 && retrySeconds > 0 && retrySeconds <= retrySecondsMax) {
    await pause(options, retrySeconds * 1000);
    return request({ ...options, retriesMax: retriesMax - 1 }, method, path, body);
  }
  const answer = response.json();
  if (answer === undefined)
    throw new GatewayFailure(`${url} does not respond like a SQL gateway: ${response.text().slice(0, 200)}`);
  if (response.ok) return { json: answer, text: () => response.text() };
  throw new GatewayFailure(
    causeOf((answer as { readonly errors?: readonly string[] }).errors ?? [response.text()]),
    "",
    response.status,
  );
}

/** The innermost cause in a Java stack trace: the message after the last "Caused by", without the name of the Java class. */
function causeOf(errors: readonly string[]): string {
  const trace = errors.join("\n");
  const causes = [...trace.matchAll(/^Caused by: (?:[\w.$]+: )?([\s\S]*?)(?=\n\t|\nCaused by: |\n\n|$(?![\s\S]))/gm)];
  return (causes.at(-1)?.[1] ?? errors.at(-1) ?? "The gateway has refused the request.").trim();
}
