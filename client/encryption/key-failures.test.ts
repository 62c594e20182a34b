import { failureClassOf, withFailureClass } from "@blumfeld/core/base";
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
  for (let count = 0; count < 3; count++) expect(await find()).toBe("unavailable");
  expect(await find()).toBe("record");
  isAway = true;
  expect(await find()).toBe("unavailable");
  isAway = false;
  expect(await find()).toBe("unavailable");
});

const denied = withFailureClass(new Error("denied"), "configuration");

test.each([
  ["its key is disabled", "old", null, "unavailable"],
  ["wrapping is denied", "k", denied, "record"],
  ["wrapping is denied, and its key has never worked", "other", denied, "unavailable"],
  ["only the provider's cache works", "k", new Error("away"), "unavailable"],
])("a data key keeps failing while %s", async (_, keyId, wrapError, wanted) => {
  const wrap = async (_id: string, key: Buffer) => (wrapError === null ? key : Promise.reject(wrapError));
  const unwrap = (id: string, wrapped: Buffer): Buffer => {
    if (id === "old" || wrapped.length === 1) throw new Error("refused");
    return wrapped;
  };
  const keys = new DataKeys({ currentKeyId: () => "k", wrap, unwrap }, 1, systemClock, systemRandom);
  await keys.find({ keyId: "k", wrapped: Buffer.alloc(32) });
  const find = () => keys.find({ keyId, wrapped: Buffer.of(1) }).catch(failureClassOf);
  for (let count = 0; count < 3; count++) await find();
  expect(await find()).toBe(wanted);
});
