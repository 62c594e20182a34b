// Tests the registry's routes for encryption keys, with a registry in memory. Also repeats recorded requests of Confluent's own clients, and compares the
// responses with the recorded ones.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { RegistryFixture } from "../test-support/registry-fixture.ts";
import { type KeyRecord, readKeyRecord, writeKeyRecord } from "./key-record.ts";

const base = "/dek-registry/v1/keks";
const kek = { name: "kek1", kmsType: "aws-kms", kmsKeyId: "arn:1", shared: false };
const material = { encryptedKeyMaterial: "AAAA" };

function registryWithKeys() {
  const registry = new RegistryFixture();
  const ask = (method: string, path: string, body?: unknown): unknown => {
    const { body: answer, status } = registry.ask(method, base + path, body);
    return status === 200 ? answer : (answer as { error_code: number }).error_code;
  };
  return { registry, ask };
}

test("a KEK: made, changed, deleted, brought back, gone", () => {
  const { ask } = registryWithKeys();
  expect(ask("POST", "", { name: "kek1" })).toBe(42271);
  expect(ask("POST", "", kek)).toEqual({ ...kek, ts: 0 });
  expect(ask("POST", "", kek)).toBe(40971);
  expect(ask("PUT", "/kek1", { doc: "of the shop", kmsProps: { region: "x" } })).toMatchObject({ doc: "of the shop" });
  expect(ask("GET", "/kek1")).toMatchObject({ ...kek, doc: "of the shop", kmsProps: { region: "x" } });
  expect(ask("DELETE", "/kek1?permanent=true")).toBe(40471);
  expect(ask("DELETE", "/kek1")).toBeNull();
  expect([ask("GET", ""), ask("GET", "?deleted=true")]).toEqual([[], ["kek1"]]);
  expect([ask("GET", "/kek1"), ask("PUT", "/kek1", {})]).toEqual([40470, 40470]);
  expect(ask("GET", "/kek1?deleted=true")).toMatchObject({ name: "kek1", deleted: true });
  expect(ask("POST", "", kek)).toBe(40971);
  expect(ask("POST", "/kek1/undelete")).toBeNull();
  expect(ask("GET", "/kek1")).not.toHaveProperty("deleted");
  ask("DELETE", "/kek1");
  expect(ask("DELETE", "/kek1?permanent=true")).toBeNull();
  expect(ask("GET", "/kek1?deleted=true")).toBe(40470);
  expect(ask("POST", "", kek)).toMatchObject(kek);
});

test("DEKs: versions for each subject and algorithm, deleted one by one or together", () => {
  const { ask } = registryWithKeys();
  expect(ask("POST", "/kek1/deks/a", material)).toBe(40470);
  ask("POST", "", kek);
  expect(ask("POST", "/kek1/deks/a", {})).toBe(42271);
  expect(ask("POST", "/kek1/deks/a", material)).toEqual({
    kekName: "kek1",
    subject: "a",
    version: 1,
    algorithm: "AES256_GCM",
    ts: 0,
    ...material,
  });
  expect(ask("POST", "/kek1/deks/a", { ...material, version: 2 })).toMatchObject({ version: 2 });
  expect(ask("POST", "/kek1/deks", { ...material, subject: "b", algorithm: "AES256_SIV" })).toMatchObject({
    version: 1,
  });
  expect(ask("GET", "/kek1/deks")).toEqual(["a", "b"]);
  expect(ask("GET", "?subjectPrefix=a&subjectPrefix=x")).toEqual(["kek1"]);
  expect(ask("GET", "?subjectPrefix=x")).toEqual([]);
  expect(ask("GET", "/kek1/deks/a/versions")).toEqual([1, 2]);
  expect(ask("GET", "/kek1/deks/b/versions")).toBe(40470);
  expect(ask("GET", "/kek1/deks/b/versions?algorithm=AES256_SIV")).toEqual([1]);
  expect(ask("GET", "/kek1/deks/b/versions?algorithm=ROT13")).toBe(42271);
  expect(ask("GET", "/kek1/deks/a/versions/latest")).toMatchObject({ version: 2 });
  expect(ask("GET", "/kek1/deks/a/versions/0")).toBe(42202);
  expect(ask("DELETE", "/kek1")).toBe(42272);
  expect(ask("DELETE", "/kek1/deks/a?permanent=true")).toBe(40471);
  expect(ask("DELETE", "/kek1/deks/a/versions/2")).toBeNull();
  expect(ask("DELETE", "/kek1/deks/a/versions/2")).toBe(40470);
  expect([ask("GET", "/kek1/deks/a/versions"), ask("GET", "/kek1/deks/a/versions?deleted=true")]).toEqual([
    [1],
    [1, 2],
  ]);
  expect(ask("POST", "/kek1/deks/a/versions/2/undelete")).toBeNull();
  expect(ask("GET", "/kek1/deks/a/versions")).toEqual([1, 2]);
  ask("DELETE", "/kek1/deks/a");
  ask("DELETE", "/kek1/deks/b?algorithm=AES256_SIV");
  ask("DELETE", "/kek1");
  expect([ask("GET", "/kek1/deks"), ask("GET", "/kek1/deks?deleted=true")]).toEqual([40470, ["a", "b"]]);
  expect(ask("POST", "/kek1/deks/a/undelete")).toBe(40472);
  expect(ask("DELETE", "/kek1?permanent=true")).toBe(42272);
  expect(ask("DELETE", "/kek1/deks/a?permanent=true")).toBeNull();
  expect(ask("DELETE", "/kek1/deks/a?permanent=true")).toBe(40470);
  expect(ask("DELETE", "/kek1/deks/b?algorithm=AES256_SIV&permanent=true")).toBeNull();
  expect(ask("GET", "/kek1/deks?deleted=true")).toEqual([]);
  expect(ask("DELETE", "/kek1?permanent=true")).toBeNull();
});

test("what needs a key management service is refused, and says what to do", () => {
  const { ask, registry } = registryWithKeys();
  expect(ask("POST", "?testSharing=true", kek)).toBe(42271);
  ask("POST", "", { ...kek, shared: true });
  expect(ask("POST", "/kek1/deks/a", {})).toBe(50070);
  ask("POST", "/kek1/deks/a", material);
  const { body, status } = registry.ask("GET", `${base}/kek1/deks/a`);
  expect([status, body]).toEqual([500, { error_code: 50070, message: expect.stringMatching(/aws-kms.*shared=false/) }]);
  ask("PUT", "/kek1", { shared: false });
  expect(ask("GET", "/kek1/deks/a")).toMatchObject(material);
});

describe("records", () => {
  // Keys as Confluent's registry writes them, with the fields in the order that its JSON library Jackson gives them.
  test.each([
    ['{"tenant":"default","name":"kek1","type":"KEK"}'],
    ['{"tenant":"default","kekName":"kek1","subject":"a","algorithm":"AES256_GCM","version":1,"type":"DEK"}'],
  ])("the key %s stays as it is", (key) => {
    const record = readKeyRecord(Buffer.from(key), null, 0) as KeyRecord;
    expect(writeKeyRecord(record)).toEqual({ key: Buffer.from(key), value: null });
  });

  test.each(["", "{", "7", '{"type":"KEK"}', '{"type":"DEK","kekName":"a"}', '{"type":"LATER"}'])(
    "%j is no record",
    (key) => expect(readKeyRecord(Buffer.from(key), null, 0)).toBeNull(),
  );
});

interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly status: number;
  readonly answer: object;
}
const recording = "services/serdes.jsonl";

test.skipIf(missingGolden(recording))(
  "clients that encrypt fields get the answers that they got when they were recorded",
  () => {
    const conversations = goldenObjects<{ calls?: Call[]; calls_of_reader?: Call[] }>(recording)
      .map(({ calls = [], calls_of_reader: read = [] }) => [...calls, ...read])
      .map((calls) => calls.filter(({ path }) => path.startsWith("/dek-registry/")))
      .filter((calls) => calls.length > 0);
    expect(conversations.length).toBeGreaterThan(0);
    for (const calls of conversations) {
      const registry = new RegistryFixture();
      for (const { answer, body, method, path, status } of calls) {
        const found = registry.ask(method, path, body);
        expect(found.status).toBe(status);
        if (status === 200) expect(found.body).toMatchObject(answer);
      }
    }
  },
);
