// Checks batches with messages that Confluent's own clients wrote. The registry in this test returns the responses that were recorded when the clients wrote
// them.
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { RecordChecker } from "./index.ts";

interface Call {
  readonly path: string;
  readonly status: number;
  readonly answer: { readonly id?: number; readonly guid?: string; readonly schema?: string };
}

interface Line {
  readonly client: string;
  readonly note: string;
  readonly format: string;
  readonly topic?: string | null;
  readonly field?: "key" | "value" | null;
  readonly bytes?: string | null;
  readonly headers?: Readonly<Record<string, string>> | null;
  readonly calls: readonly Call[];
  readonly calls_of_reader?: readonly Call[];
}

const file = "services/serdes.jsonl";
const isMissing = missingGolden(file);
const lines = goldenObjects<Line>(file)
  .map((line, index) => [`${index + 1}: ${line.client}: ${line.note}`, line] as const)
  // kafkajs's client for schema registries writes Protobuf without the indexes that name the message type. No other client can read such messages.
  .filter(([, { bytes, client, format }]) => typeof bytes === "string" && !/kafkajs.*PROTOBUF/.test(client + format));

/** Creates a checker for one line of the recorded data. Its registry has the schemas of this line, all registered under `subject`. */
function checkerFor({ calls, calls_of_reader = [] }: Line, subject: string): RecordChecker {
  const answers = [...calls, ...calls_of_reader].filter(({ answer }) => answer?.schema !== undefined);
  return new RecordChecker({
    url: "http://registry",
    fetch: async (target) => {
      const path = decodeURIComponent(String(target).slice("http://registry".length).split("?")[0]!);
      if (/^\/schemas\/guids\/.*\/ids$/.test(path)) return Response.json([{ context: ".", id: 1 }]);
      if (/^\/schemas\/ids\/\d+\/versions$/.test(path)) return Response.json([{ subject, version: 1 }]);
      const found =
        answers.findLast((call) => decodeURIComponent(call.path.split("?")[0]!) === path) ??
        answers.findLast(({ path }) => /^\/subjects\/[^/]+(\/versions)?(\?|$)/.test(path));
      return Response.json(found?.answer ?? { error_code: 404, message: path }, {
        status: found === undefined ? 404 : 200,
      });
    },
  });
}

function batchOf({ bytes, field, headers }: Line): Buffer {
  const message = Buffer.from(bytes!, "hex");
  const builder = new RecordBatchBuilder();
  const records = Object.entries(headers ?? {}).map(([key, value]) => ({ key, value: Buffer.from(value, "hex") }));
  if (field === "key") builder.append(0, message, null, records);
  else builder.append(0, null, message, records);
  return builder.build();
}

// Before it refuses a record, a checker waits and asks the registry again. So the cases run side by side.
describe.skipIf(isMissing).concurrent("messages of other clients", () => {
  test.each(lines)("%s", async (_, line) => {
    const { field } = line;
    const topic = line.topic ?? "t";
    const part = { isDecoded: true, subject: "topic", isOnlyIfRegistered: false } as const;
    const wanted = { topic, rules: { key: part, value: part }, recordsBytesMax: 1_000_000 };
    const subject = `${topic}-${field ?? "value"}`;
    expect(await checkerFor(line, subject).topic(wanted).check(batchOf(line))).toBeNull();
    const refusal = await checkerFor(line, "other").topic(wanted).check(batchOf(line));
    expect(refusal).toMatchObject({ kind: "records", errors: [{ batchIndex: 0 }] });
  });
});
