// Sends this broker the requests from recorded traffic of Apache Kafka (errors-produce-fetch.jsonl). The answers must have the same bytes as Kafka's,
// except for the random fetch session id.
import { ApiKey, decodeResponseFrame } from "@blumfeld/core/protocol";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BrokerFixture, type FixtureClient } from "../test-support/broker-fixture.ts";

const recording = "protocol/transcripts/errors-produce-fetch.jsonl";

interface Line {
  conn: number;
  dir: string;
  api: string | null;
  version: number | null;
  corr: number | null;
  client: string | null;
  hex: string | null;
}

const lines: Line[] = goldenObjects(recording);

function topicIdIn(client: string) {
  const { response } = exchanges().find(({ request }) => request.client === client && request.version === 13)!;
  return decodeResponseFrame(ApiKey.Produce, 13, Buffer.from(response!.hex!, "hex").subarray(4)).responses[0]!.topicId;
}

const played = new Set(["Produce", "Fetch", "ListOffsets", "OffsetForLeaderEpoch"]);

/** Apache Kafka had a null pointer error here and closed the connection. This broker answers with an error for the partition, so the two cannot be compared. */
const notPlayed = new Set(["raw: null records"]);

function exchanges(): { request: Line; response: Line | undefined }[] {
  const responses = new Map(lines.filter((line) => line.dir === "resp").map((line) => [line.corr, line]));
  return lines
    .filter((line) => line.dir === "req" && played.has(line.api!) && !notPlayed.has(line.client!))
    .map((request) => ({ request, response: responses.get(request.corr) }));
}

function wordless(hex: string): unknown {
  const answer = decodeResponseFrame(ApiKey.Produce, 13, Buffer.from(hex, "hex"));
  const part = answer.responses[0]!.partitionResponses[0]!;
  for (const one of part.recordErrors)
    one.batchIndexErrorMessage = one.batchIndexErrorMessage === null ? null : "words";
  part.errorMessage = part.errorMessage === null ? null : "words";
  return answer;
}

describe.skipIf(missingGolden(recording))("Kafka's answers to produce, fetch, list offsets and epochs", () => {
  let fixture: BrokerFixture;
  let client: FixtureClient;
  let recordedSession: string | null = null;
  let ownSession: string | null = null;

  beforeAll(async () => {
    fixture = await BrokerFixture.start({
      topics: [
        { name: "err", id: topicIdIn("raw: good produce"), config: { messageBytesMax: 1024 } },
        {
          name: "err-c",
          id: topicIdIn("raw: no key for compaction"),
          config: { cleanupPolicy: { delete: false, compact: true } },
        },
      ],
    });
    client = await fixture.client();
    // The topic already had a batch when the recording began. This batch is taken from the response to the first recorded fetch.
    const fetched = lines.find((line) => line.client === "raw: good fetch" && line.api === "Fetch");
    const answer = lines.find((line) => line.dir === "resp" && line.corr === fetched!.corr)!.hex!;
    const at = answer.indexOf("00000000000000000000005200000000029572841d");
    const batch = Buffer.from(answer.slice(at, at + 2 * (12 + 0x52)), "hex");
    const partition = fixture.broker.parts.partitions.get("err", 0)!;
    const before = partition.append(batch, { origin: "client", nowMs: Date.now() });
    expect(before.kind).toBe("appended");
  });
  afterAll(() => fixture.stop());

  it.each(
    exchanges().map(
      ({ request, response }) =>
        [`${request.client} ${request.api} v${request.version} #${request.corr}`, request, response] as const,
    ),
  )("%s", async (_, request, response) => {
    let hex = request.hex!;
    if (recordedSession !== null && ownSession !== null) hex = hex.replace(recordedSession, ownSession);
    client.sendRaw(Buffer.from(hex, "hex"));
    const answer = await client.next();
    let expected = response!.hex!.slice(8);
    let actual = answer!.toString("hex");
    if (request.client === "raw: new session") {
      recordedSession = expected.slice(22, 30);
      ownSession = actual.slice(22, 30);
      expect(ownSession).not.toBe("00000000");
    }
    if (recordedSession !== null && ownSession !== null) {
      expected = expected.replace(recordedSession, "5e551047");
      actual = actual.replace(ownSession, "5e551047");
    }
    if (request.client === "raw: no key for compaction") {
      // Error messages may differ from Kafka's; error codes and all other values may not.
      expect(wordless(actual)).toEqual(wordless(expected));
      return;
    }
    expect(actual).toBe(expected);
  });
});
