import { failureClassOf } from "@blumfeld/core/base";
import { systemClock, systemRandom } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { DataKeys } from "./data-keys.ts";

test("a provider's repeated failure is the record's only if it answers for another key", async () => {
  let isAway = false;
  const unwrap = (_keyId: string, wrapped: Buffer): Buffer => {
    if (isAway || wrapped.length === 1) throw new Error("refused");
    return wrapped;
  };
  const keys = new DataKeys({ currentKeyId: () => "k", wrap: (_, key) => key, unwrap }, 1, systemClock, systemRandom);
  const find = () => keys.find({ keyId: "k", wrapped: Buffer.of(1) }).catch(failureClassOf);
  expect([await find(), await find()]).toEqual(["unavailable", "record"]);
  isAway = true;
  expect(await find()).toBe("unavailable");
});
