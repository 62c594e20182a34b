// The delivery scenarios for the connectors that need no other program: HTTP, files, and folders of CSV or JSON files.
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Config } from "@blumfeld/connect";
import { afterAll } from "vitest";
import { startHttpServer } from "../../support/http-server.ts";
import { refusedByText, rowIn, type SourceAdapter } from "./adapter.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import { batchSize, jsonLines, type Row, rowsInLines } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";
import { describeSource } from "./source-scenarios.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const folder = temporaryFolder();
/** The API's collections. `/NAME/ID` takes PUT and DELETE, and `/NAME?from=INDEX` returns a page of rows. */
const collections = new Map<string, Map<string, Row>>();
const api = await startHttpServer((request, response, body) => {
  const { pathname, searchParams } = new URL(request.url ?? "", "http://127.0.0.1");
  const [, name = "", id = ""] = pathname.split("/");
  const rows = collections.get(name);
  if (rows === undefined) response.writeHead(404).end();
  else if (request.method === "GET") {
    const from = Number(searchParams.get("from"));
    response.end(JSON.stringify({ rows: [...rows.values()].slice(from, from + batchSize) }));
  } else if (body.includes("refused")) response.writeHead(422).end();
  else {
    if (request.method === "DELETE") rows.delete(id);
    else rows.set(id, JSON.parse(body.toString()) as Row);
    response.writeHead(204).end();
  }
});
afterAll(() => api[Symbol.asyncDispose]());
const cluster = await ConnectCluster.start();
const serverPort = Number(new URL(api.url).port);

function createCollection(name: string): Map<string, Row> {
  const rows = new Map<string, Row>();
  collections.set(name, rows);
  return rows;
}

describeSink(cluster, {
  connector: "HttpSink",
  serverPort,
  keeps: "table",
  needsReport: true,
  refusedRecord: refusedByText,
  create({ name, port }) {
    const rows = createCollection(name);
    const config = {
      "http.api.url": `http://127.0.0.1:${port}/${name}/\${key}`,
      "request.method": "PUT",
      "request.body.format": "json",
      "batch.json.as.array": "false",
      "behavior.on.null.values": "delete",
      // Few retries, so that the sink gives up during an outage.
      "max.retries": "1",
      "retry.backoff.ms": "10",
    };
    return { config, rows: () => [...rows.values()] };
  },
});

describeSource(cluster, {
  connector: "HttpSource",
  serverPort,
  changeOf: rowIn,
  create({ name, port }) {
    const stored = createCollection(name);
    return {
      topic: name,
      config: {
        url: `http://127.0.0.1:${port}/${name}?from=\${offset}`,
        "topic.name.pattern": name,
        "http.initial.offset": "0",
        "http.response.data.json.pointer": "/rows",
        "request.interval.ms": "50",
        "retry.backoff.ms": "50",
      },
      insert(rows) {
        for (const row of rows) stored.set(row.id, row);
      },
    };
  },
});

describeSink(cluster, {
  connector: "FileStreamSink",
  serverPort: null,
  keeps: "log",
  // A file takes every record, so the converter refuses this one.
  refusedRecord: (id) => ({ key: id, value: "{ invalid JSON" }),
  create({ name }) {
    const file = join(folder, name);
    return { config: { file }, rows: () => (existsSync(file) ? rowsInLines(readFileSync(file, "utf8")) : []) };
  },
});

describeSource(cluster, {
  connector: "FileStreamSource",
  serverPort: null,
  changeOf: rowIn,
  create({ name }) {
    const file = join(folder, name);
    return {
      topic: name,
      config: { file, topic: name, "batch.size": String(batchSize), "value.converter": "StringConverter" },
      insert: (rows) => appendFileSync(file, jsonLines(rows)),
    };
  },
});

function folderAdapter(connector: string, textOf: (rows: readonly Row[]) => string, more: Config = {}): SourceAdapter {
  return {
    connector,
    serverPort: null,
    changeOf: rowIn,
    create({ name }) {
      const input = join(folder, name, "input");
      mkdirSync(input, { recursive: true });
      return {
        topic: name,
        config: {
          topic: name,
          "input.path": input,
          "finished.path": join(folder, name, "finished"),
          "error.path": join(folder, name, "invalid"),
          "input.file.pattern": ".*",
          "schema.generation.enabled": "true",
          "batch.size": String(batchSize),
          "empty.poll.wait.ms": "100",
          ...more,
        },
        traces: () => readdirSync(join(folder, name), { recursive: true }),
        insert(rows) {
          const unfinished = join(folder, name, "unfinished");
          writeFileSync(unfinished, textOf(rows));
          renameSync(unfinished, join(input, rows[0]?.id ?? "empty"));
        },
      };
    },
  };
}

const csvOf = (rows: readonly Row[]): string =>
  `id,text\n${rows.map(({ id, text }) => `${id},"${text.replaceAll('"', '""')}"\n`).join("")}`;

describeSource(cluster, folderAdapter("SpoolDirCsvSource", csvOf, { "csv.first.row.as.header": "true" }));
describeSource(cluster, folderAdapter("SpoolDirJsonSource", jsonLines));
