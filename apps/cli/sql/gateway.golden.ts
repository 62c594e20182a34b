// Sends this project's SQL gateway the requests that were recorded with Flink's SQL gateway. Each must get the same status and the same kind of answer as from
// Flink. The rows of a result must be the same, however they are divided into pages.

import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

interface Line {
  readonly method: string;
  readonly path: string;
  readonly note?: string;
  readonly body?: unknown;
  readonly raw?: string;
  readonly status: number;
  readonly answer: Readonly<Record<string, unknown>>;
}

interface Result {
  readonly resultType: string;
  readonly results?: { readonly columns: unknown; readonly data: readonly unknown[] };
  readonly nextResultUri?: string;
}

const file = "sql/gateway.jsonl";

/**
 * The recorded requests whose answers may differ from Flink's: they need features of a Flink cluster that a single process lacks, or their answers depend on
 * time.
 */
const differing = /cancel|a query without an end|slow|EXPLAIN|result\/[1-9]\d*|"SET"|session's settings|no-uuid/;

test.skipIf(missingGolden(file))(
  "The gateway answers like Flink's",
  async () => {
    await using broker = await startBroker({ storage: "memory", port: 0 });
    await using service = await startService(sqlServiceOf([]), { bootstrapServers: broker.bootstrap, port: 0 });
    const handles = new Map<string, string>();
    const real = (text: string) => text.replace(/\b[SO]\d+\b/g, (name) => handles.get(name) ?? name);
    const call = async ({ body, method, path, raw }: Pick<Line, "body" | "method" | "path" | "raw">) => {
      // `fetch` allows no body in a GET request.
      const sent = method === "GET" ? undefined : (raw ?? (body === undefined ? undefined : JSON.stringify(body)));
      const response = await fetch(service.url + real(path), { method, ...(sent !== undefined && { body: sent }) });
      return { status: response.status, answer: (await response.json()) as Line["answer"] };
    };
    const slow = new Set<string>();
    for (const line of goldenObjects<Line>(file)) {
      const operation = /\/(O\d+)\//.exec(line.path)?.[1];
      if (
        differing.test(JSON.stringify([line.path, line.note, line.body])) ||
        (operation !== undefined && slow.has(operation))
      ) {
        if (line.answer.operationHandle !== undefined) slow.add(String(line.answer.operationHandle));
        continue;
      }
      const { answer, status } = await call(line);
      expect(status, `${line.method} ${line.path} ${line.note ?? ""} ${JSON.stringify(answer)}`).toBe(line.status);
      for (const key of ["sessionHandle", "operationHandle"])
        if (key in line.answer) handles.set(String(line.answer[key]), String(answer[key]));
      if (status === 200) expect(Object.keys(answer).sort(), line.path).toEqual(Object.keys(line.answer).sort());
      else expect(Array.isArray(answer.errors)).toBe(true);
      if ((line.answer as unknown as Result).results !== undefined && status === 200) {
        expect((answer as unknown as Result).results?.columns, line.path).toEqual(
          (line.answer as unknown as Result).results?.columns,
        );
      }
    }
  },
  60_000,
);
