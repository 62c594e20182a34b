// Sends the requests that were recorded with Java's Connect worker (testing/golden/connect/rest.jsonl) to this project's worker, and compares the answers. When
// they were recorded, there was a pause after each request, until the worker's state had settled. Here each GET is repeated until its answer is the expected
// one.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import type { RunningService } from "@blumfeld/service";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { goldenObjects, missingGolden } from "../../golden/index.ts";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";

interface Line {
  readonly n: number;
  readonly note?: string;
  readonly worker?: number;
  readonly method: string;
  readonly path: string;
  readonly requestHeaders?: Readonly<Record<string, string>>;
  readonly request?: unknown;
  readonly status: number;
  readonly response: unknown;
}

const file = "connect/rest.jsonl";
/** The note of the request that restarts failed tasks after their cause has been removed. */
const repairNote = "its folder is there now";
/**
 * Whether this test leaves out a recorded request. There are two reasons for this. Requests for validation have a test of their own. To some others, this
 * project's worker must answer differently, because it has other plug-ins and loggers than Java's, and accepts names with a slash.
 */
const isElsewhere = ({ method, path }: Line): boolean =>
  method === "OPTIONS" || /^\/(connector-plugins|admin)|a%2Fb|^\/$/.test(path);
/**
 * Whether this worker's answer may differ from the recorded one. Java's worker answers some wrong requests with status 500, as if the error were its own. This
 * worker answers them with 400 and says what is wrong.
 */
const isBetter = ({ status }: Line, ours: number): boolean => status === 500 && ours === 400;

let broker: Subject;
let worker: RunningService;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-connect-"));
  writeFileSync(join(folder, "in.txt"), "one\ntwo\nthree\n");
  broker = await startSubject({});
  const properties = {
    "offset.flush.interval.ms": 200,
    "scheduled.rebalance.max.delay.ms": 0,
    "heartbeat.interval.ms": 100,
    "blumfeld.task.restarts.max": 0,
  };
  worker = await startConnect({ bootstrapServers: broker.bootstrap, port: 0, plugins: connectors, properties });
}, startMsMax);
afterAll(async () => {
  await worker.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Removes what differs between two runs (folders, addresses and versions), and the stack traces, which Java writes in its own words. */
function plain(value: unknown): unknown {
  const text = JSON.stringify(value)
    .replaceAll(`${folder}/`, "")
    .replace(/127\.0\.0\.1:\d+/g, "WORKER")
    .replace(/"version":"[^"]*"/g, '"version":""');
  return sorted(JSON.parse(text, (name, part) => (name === "trace" ? "" : part)));
}

/** The order of connectors in a list, and of a connector's offsets, has no meaning, so both are sorted before the comparison. */
function sorted(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  return [...value].sort((left, right) => (JSON.stringify(left) < JSON.stringify(right) ? -1 : 1));
}

async function ask({ method, path, request, requestHeaders }: Line) {
  const text = typeof request === "string" ? request : JSON.stringify(request);
  const headers = new Headers(text === undefined ? {} : { "content-type": "application/json" });
  for (const [name, value] of Object.entries(requestHeaders ?? {})) headers.set(name, value);
  const response = await fetch(worker.url + path, {
    method,
    headers,
    ...(text === undefined ? {} : { body: text.replace(/"(file|filename)":"/g, `"$1":"${folder}/`) }),
  });
  const body = await response.text();
  return { status: response.status, body: body === "" ? null : JSON.parse(body) };
}

test.skipIf(missingGolden(file))(
  "requests get the answers of Java's worker",
  async () => {
    const lines = goldenObjects<Line>(file).filter((line) => line.worker === undefined && !isElsewhere(line));
    for (const [index, line] of lines.entries()) {
      if (line.note === repairNote) mkdirSync(join(folder, "missing"));
      const what = `${line.n} ${line.note ?? ""} ${line.method} ${line.path}`;
      if (line.method === "GET") {
        const previous = lines[index - 1];
        await vi.waitFor(async () => {
          const { body, status } = await ask(line);
          // A task that an earlier request has restarted may fail only after the request to restart the failed tasks.
          if (previous?.note === repairNote && JSON.stringify(body).includes('"FAILED"')) await ask(previous);
          expect({ what, status, body: plain(body) }).toEqual({
            what,
            status: line.status,
            body: plain(line.response),
          });
        }, 20_000);
        continue;
      }
      const { body, status } = await ask(line);
      if (!isBetter(line, status)) expect({ what, status, body }).toMatchObject({ what, status: line.status });
      if (status === 200 || status === 201) expect(plain(body), what).toMatchObject(configOf(line.response));
    }
  },
  300_000,
);

/**
 * Returns what this worker's response to a change must have in common with the recorded one: the connector's name and configuration. The rest may depend on the
 * moment.
 */
function configOf(response: unknown): object {
  const { config, name } = response as { readonly config?: object; readonly name?: string };
  return config === undefined ? {} : { name, config };
}
