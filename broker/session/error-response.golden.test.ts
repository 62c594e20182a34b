// Checks that any request that Kafka's codecs wrote can be refused as a whole: each API has an error response in the request's version.
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import { apis, ErrorCode } from "@blumfeld/core/protocol";
import { goldenObjects, isOwnGolden, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { errorResponseOf } from "./error-response.ts";

const recording = "protocol/messages.jsonl";

interface Vector {
  readonly name: string;
  readonly version: number;
  readonly hex: string;
}

const refused = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;

/** Whether an error code field somewhere in the response has the expected error. */
function bears(value: unknown): boolean {
  if (typeof value !== "object" || value === null || Buffer.isBuffer(value)) return false;
  return Object.entries(value).some(([name, field]) =>
    /errorCode$/i.test(name) && field === refused ? true : bears(field),
  );
}

describe.skipIf(missingGolden(recording))("a request that is refused as a whole", () => {
  const vectors: Vector[] = goldenObjects(recording);

  const hasRequest = (name: string): boolean => vectors.some((vector) => vector.name === `${name}Request`);
  // This project's own recording must have requests of every API. Other recordings may lack some APIs, which are then not tested.
  const recorded = [...apis.values()].filter(({ name }) => isOwnGolden(recording) || hasRequest(name));
  test.each(recorded.map((api) => [api.name, api] as const))("%s", (name, api) => {
    const requests = vectors.filter((vector) => vector.name === `${name}Request`);
    expect(requests.length).toBeGreaterThan(0);
    let bearing = 0;
    for (const { hex, version } of requests) {
      const request = api.decodeRequest(new ByteReader(Buffer.from(hex, "hex")), version);
      const answer = errorResponseOf(api.key, request, refused, "no", version);
      expect(answer).not.toBeNull();
      const writer = new ByteWriter(64);
      api.encodeResponse(writer, answer as never, version);
      if (bears(api.decodeResponse(new ByteReader(writer.finishContiguous()), version))) bearing++;
    }
    expect(bearing).toBeGreaterThan(0);
  });
});
