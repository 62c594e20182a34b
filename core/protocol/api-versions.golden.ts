// Compares the ApiVersions response byte for byte with the responses of Kafka 4.4's broker and controller.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import {
  ApiKey,
  apiVersionsRefusal,
  apiVersionsRefusalVersion,
  apiVersionsResponse,
  decodeResponseFrame,
  ErrorCode,
  encodeResponseFrame,
  type ListenerKind,
} from "./index.ts";

const recording = "protocol/transcripts/api-versions.jsonl";

interface Line {
  readonly via: string;
  readonly dir: string;
  readonly key: number;
  readonly version: number;
  readonly corr: number;
  readonly hex: string;
}

describe.skipIf(missingGolden(recording))("ApiVersions as Kafka answered it", () => {
  const lines: Line[] = goldenObjects<Line>(recording).filter(
    (line) => line.dir === "resp" && line.key === ApiKey.ApiVersions,
  );
  const bodyOf = (line: Line) =>
    decodeResponseFrame(
      ApiKey.ApiVersions,
      line.version > 4 ? 0 : line.version,
      Buffer.from(line.hex, "hex").subarray(4),
    );

  test.each([
    ["CLIENT", "broker"],
    ["CONTROLLER", "controller"],
  ] as [string, ListenerKind][])("%s", (via, listener) => {
    const answers = lines.filter((line) => line.via === via && bodyOf(line).errorCode === ErrorCode.NONE);
    expect(answers.map((line) => line.version)).toEqual([0, 1, 2, 3, 4]);
    const newest = bodyOf(answers.at(-1)!);
    for (const line of answers) {
      const given = bodyOf(line);
      // Kafka lists the features in the order of a hash map. So this project's features are sorted in the order of the recorded response before the bytes are
      // compared. The features themselves are those of the recorded cluster.
      const order = (name: string): number => given.supportedFeatures.findIndex((one) => one.name === name);
      const answer = apiVersionsResponse(line.version, {
        listener,
        supportedFeatures: [...newest.supportedFeatures].sort((one, other) => order(one.name) - order(other.name)),
        finalizedFeatures: given.finalizedFeatures.map(({ name, maxVersionLevel }) => ({
          name,
          level: maxVersionLevel,
        })),
        finalizedFeaturesEpoch: given.finalizedFeaturesEpoch,
      });
      const ours = Buffer.concat(encodeResponseFrame(ApiKey.ApiVersions, line.version, line.corr, answer));
      expect(ours.toString("hex")).toBe(line.hex);
    }
  });

  test("a version too new", () => {
    const refusals = lines.filter((line) => line.version === 99);
    expect(refusals.length).toBe(2);
    for (const line of refusals) {
      const ours = encodeResponseFrame(ApiKey.ApiVersions, apiVersionsRefusalVersion, line.corr, apiVersionsRefusal());
      expect(Buffer.concat(ours).toString("hex")).toBe(line.hex);
      // The broker's refusal always has version 0. A client that has sent its request in a later version, such as 4, must be able to read it too.
      expect(decodeResponseFrame(ApiKey.ApiVersions, 4, Buffer.from(line.hex, "hex").subarray(4)).errorCode).toBe(35);
    }
  });
});
