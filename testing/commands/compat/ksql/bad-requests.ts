// Malformed and oversized requests on every route. Each must get ksqlDB's form of an error, and change nothing.
import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import type { Checklist } from "./checklist.ts";
import { type HttpVersion, httpVersions, rawRequest } from "./raw-request.ts";
import { catalogOf } from "./rival-statements.ts";
import type { Server } from "./server.ts";

type Case = readonly [what: string, body: string | Buffer, status?: number];

const oversized = JSON.stringify({ padding: "x".repeat(11 * 1024 * 1024) });
const deep = `${"[".repeat(100_000)}${"]".repeat(100_000)}`;

const bodies: readonly Case[] = [
  ["cut JSON", '{"ksql": "SHOW'],
  ["an array", "[]"],
  ["a number", "7"],
  ["null", "null"],
  ["invalid UTF-8", Buffer.from([0x7b, 0x22, 0xff, 0xfe, 0x22, 0x3a, 0x31, 0x7d])],
  ["deep JSON", deep],
];

function statementCases(member: string, valid: string): Case[] {
  const having = (more: object) => JSON.stringify({ [member]: valid, ...more });
  const sql = (statement: unknown) => JSON.stringify({ [member]: statement });
  const select = (expression: string) => sql(valid.replace("id", expression));
  return [
    ["no body", ""],
    ["no statement", "{}"],
    ["a statement that is no string", sql(["SHOW STREAMS;"])],
    ["an open quote", sql("SELECT 'a FROM parcels;")],
    ["control characters", sql("\u0000\u0001\ud800;")],
    ["an unknown variable", select(`\${nothing}`)],
    ["a long statement", select(" ".repeat(5_000_000))],
    ["deep parentheses", select(`${"(".repeat(20_000)}1${")".repeat(20_000)}`)],
    ["a long sum", select(Array(30_000).fill("1").join("+"))],
    ["a deep type", select(`CAST(NULL AS ${"ARRAY<".repeat(20_000)}INT${">".repeat(20_000)})`)],
    ["settings that are no object", having({ streamsProperties: "x" })],
    ["a setting that is an object", having({ properties: { "auto.offset.reset": {} } })],
    ["an unknown setting", having({ streamsProperties: { constructor: "x" } })],
    ["an invalid setting", having({ streamsProperties: { "auto.offset.reset": "sometimes" } })],
    ["variables that are no object", having({ sessionVariables: [1] })],
    ["a sequence number that is a string", having({ commandSequenceNumber: "1" })],
  ];
}

const lines = (...parts: readonly (string | Buffer)[]) =>
  Buffer.concat(parts.flatMap((part) => [Buffer.from(part), Buffer.from("\n")]));
const target = '{"target":"parcels"}';

/** The response to a refused row has begun already, with status 200. */
const insertCases: readonly Case[] = [
  ["no body", ""],
  ["no target", "{}\n"],
  ["an unknown target", '{"target":"nowhere"}\n'],
  ["an oversized first line", oversized],
  ...bodies.map(([what, body]): Case => [`${what} as a row`, lines(target, body), 200]),
  ["an unknown column", lines(target, '{"colour":1}'), 200],
  ["a number out of range", lines(target, '{"id":1e400}'), 200],
  ["invalid UTF-8 in a string", lines(target, Buffer.from('{"id":9,"tags":["\xff"]}', "latin1")), 200],
  ["a row beyond the size of a record", lines(target, `{"id":9,"tags":["${"x".repeat(2_000_000)}"]}`), 200],
  ["an oversized row", lines(target, oversized), 200],
];

const tooLarge: Case = ["an oversized body", oversized, 413];

const posts: Readonly<Record<string, readonly Case[]>> = {
  "/ksql": [tooLarge, ...statementCases("ksql", "CREATE STREAM never AS SELECT id, weight FROM parcels;")],
  "/query": [tooLarge, ...statementCases("ksql", "SELECT id FROM parcels;")],
  "/query-stream": [tooLarge, ...statementCases("sql", "SELECT id FROM parcels;")],
  "/close-query": [tooLarge, ["no id", "{}"], ["an id that is no string", '{"queryId":{}}']],
  "/ksql/terminate": [
    tooLarge,
    ["a list that is no array", '{"deleteTopicList":"x"}'],
    ["an invalid pattern", '{"deleteTopicList":["("]}'],
  ],
  "/inserts-stream": insertCases,
};

const others: readonly (readonly [method: string, path: string, status: number])[] = [
  ...Object.keys(posts).map((path) => ["GET", path, 405] as const),
  ...["/info", "/healthcheck", "/chc/live", "/status", "/clusterStatus", "/v1/metadata", "/ws/query"].map(
    (path) => ["POST", path, 405] as const,
  ),
  ["GET", "/nowhere", 404],
  ["GET", "/ws/query", 400],
  ["GET", "/status/stream/NOWHERE/create", 404],
  ["GET", "/status/stream/%ff/create", 400],
  ["GET", `/status/stream/${"x".repeat(5000)}/create`, 404],
  ["GET", "/is_valid_property/__proto__", 400],
];

export async function checkBadRequests(list: Checklist, server: Server): Promise<void> {
  const state = async () => [await catalogOf(server), await server.rows("SELECT * FROM parcels;")];
  const before = await state();
  for (const version of httpVersions) {
    for (const [path, own] of Object.entries(posts)) {
      const cases =
        path === "/inserts-stream" && version === "HTTP/1.1"
          ? [["a row", lines(target, "{}")] as const]
          : [...bodies, ...own];
      await list.check(`${path} over ${version} refuses bad requests`, () =>
        assertRefused(
          server,
          version,
          cases.map(([what, body, status = 400]) => ({ what, method: "POST", path, body, status })),
        ),
      );
    }
    await list.check(`wrong paths and methods over ${version} are refused`, () =>
      assertRefused(
        server,
        version,
        others.map(([method, path, status]) => ({ what: `${method} ${path.slice(0, 40)}`, method, path, status })),
      ),
    );
  }
  await list.check("the bad requests have changed nothing", async () => assert.deepEqual(await state(), before));
}

interface BadRequest {
  readonly what: string;
  readonly method: string;
  readonly path: string;
  readonly body?: string | Buffer;
  readonly status: number;
}

async function assertRefused({ url }: Server, version: HttpVersion, requests: readonly BadRequest[]): Promise<void> {
  const faults: string[] = [];
  for (const { status, what, ...request } of requests) {
    const end = new AbortController();
    const response = await rawRequest({ ...request, url, version, signal: end.signal });
    const body = await text(response.body);
    end.abort();
    const isError = /^\{"@type":"(generic|statement)_error","error_code":4\d{4},"message":"[^"]/.test(body);
    if (response.status !== status || !isError) faults.push(`${what}: ${response.status} ${body.slice(0, 200)}`);
  }
  assert(faults.length === 0, faults.join("; "));
}
