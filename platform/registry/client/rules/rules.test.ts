// Field encryption through the serdes. `npm run check -- compat field-encryption` compares it with Confluent's Python client.
import type { Serde } from "@blumfeld/client";
import { parseAvro } from "@blumfeld/schemas";
import { afterEach, expect, test, vi } from "vitest";
import { avro, jsonSchema, protobuf } from "../../serdes/index.ts";
import { RegistryFixture } from "../../test-support/registry-fixture.ts";
import { encrypting, taggedFormats } from "../../test-support/tagged-schemas.ts";
import { type FieldKeys, type NewSchema, RegistryClient, rulesFor } from "../index.ts";
import { AesSiv } from "./aes-siv.ts";

const fixture = new RegistryFixture();
const fetch: typeof globalThis.fetch = async (url, { body, method } = {}) => {
  const answer = fixture.ask(method!, String(url).slice("http://registry".length), JSON.parse(String(body ?? null)));
  return Response.json(answer.body, { status: answer.status });
};
const clientWith = (keys: FieldKeys) => new RegistryClient({ url: "http://registry", fetch, keys });
const registry = clientWith({ secret: "s" });
const noHeaders = { header: () => undefined };
afterEach(() => vi.unstubAllEnvs());

async function write(serde: Serde<unknown>, topic: string, value: unknown): Promise<Buffer> {
  await serde.prepareWrite!(value, { topic, part: "value" });
  return Buffer.from(serde.serialize(value, { topic, part: "value" }) as Uint8Array);
}

async function read(serde: Serde<unknown>, topic: string, bytes: Buffer): Promise<unknown> {
  await serde.prepareRead!(bytes, { topic, part: "value" }, noHeaders);
  return serde.deserialize(bytes, { topic, part: "value" }, noHeaders);
}

const person = taggedFormats.avro;
const register = (topic: string, ruleSet = encrypting(), schema: NewSchema = person.schema) =>
  registry.register(`${topic}-value`, { ...schema, ruleSet });

test("AES-SIV gives the ciphertext of RFC 5297, A.1", () => {
  const hex = (text: string) => Buffer.from(text, "hex");
  const key = hex("fffefdfcfbfaf9f8f7f6f5f4f3f2f1f0f0f1f2f3f4f5f6f7f8f9fafbfcfdfeff");
  const siv = new AesSiv(key, hex("101112131415161718191a1b1c1d1e1f2021222324252627"));
  const sealed = hex("85632d07c6e8f37f950acd320a2ecc9340c02b9690c4dc04daef7f6afe5c");
  expect(siv.seal(hex("112233445566778899aabbccddee"))).toEqual(sealed);
  expect(siv.open(sealed.subarray(0, -1))).toBeNull();
});

test.each([
  ["avro", "AES256_GCM"],
  ["json", "AES128_GCM"],
  ["protobuf", "AES256_SIV"],
] as const)("%s with %s hides exactly the tagged fields", async (format, algorithm) => {
  const { schema, serde, value } = taggedFormats[format];
  await register(format, encrypting({ "encrypt.dek.algorithm": algorithm }), schema);
  const bytes = await write(serde({ registry }), format, value);
  expect(bytes.toString("latin1").match(/hidden|open/g)).toEqual(["open", "open"]);
  expect(await read(serde({ registry }), format, bytes)).toMatchObject(value);
  expect(bytes.equals(await write(serde({ registry }), format, value))).toBe(algorithm === "AES256_SIV");
  const stranger = () => serde({ registry: clientWith({ secret: "other" }) });
  await expect(read(stranger(), format, bytes)).rejects.toThrow("another secret");
  await expect(write(stranger(), format, value)).rejects.toThrow("another secret");
});

test("without the key nothing is written, and onFailure decides what a reader gets", async () => {
  vi.stubEnv("LOCAL_SECRET", "");
  await register("lenient", encrypting({}, { onFailure: "NONE" }));
  const keyless = () => avro({ registry: clientWith({}) });
  await expect(write(keyless(), "lenient", person.value)).rejects.toThrow("LOCAL_SECRET");
  const bytes = await write(avro({ registry }), "lenient", person.value);
  expect(await read(keyless(), "lenient", bytes)).toMatchObject({
    name: "open",
    card: expect.not.stringContaining("hidden"),
  });
});

test("a service encrypts with its own secret, and decrypts with it only if its operator says so", async () => {
  vi.stubEnv("LOCAL_SECRET", "s");
  await register("served");
  const served = () => avro({ registry: clientWith({}), isInService: true });
  const bytes = await write(served(), "served", person.value);
  await expect(read(served(), "served", bytes)).rejects.toThrow("BLUMFELD_DECRYPT_FIELDS");
  expect(await read(avro({ registry: clientWith({}) }), "served", bytes)).toEqual(person.value);
  vi.stubEnv("BLUMFELD_DECRYPT_FIELDS", "true");
  expect(await read(served(), "served", bytes)).toEqual(person.value);
});

test("an expired data key is replaced, and older records stay readable", async () => {
  const stored = await register("rotated", encrypting({ "encrypt.dek.expiry.days": "1" }));
  const clear = Buffer.concat([
    Buffer.from([0, 0, 0, 0, stored.id]),
    parseAvro(stored.text).codec().encode(person.value),
  ]);
  const written: Buffer[] = [];
  // The fixture creates all keys at the time 0.
  for (const nowMs of [0, 1000, 2 * 86_400_000]) {
    const use = { subject: "rotated-value", direction: "write", clock: { wallMs: () => nowMs } } as const;
    written.push((await rulesFor(registry, stored, use))!.apply(clear, 5));
  }
  expect(fixture.keys.versionsOf("people", "rotated-value", "AES256_GCM")).toHaveLength(2);
  const reader = avro({ registry });
  for (const bytes of written) expect(await read(reader, "rotated", bytes)).toEqual(person.value);
  written[0]![written[0]!.length - 12]! ^= 1;
  await expect(read(reader, "rotated", written[0]!)).rejects.toThrow("cannot decrypt");
});

test("another key service wraps the data keys, and a copy to another topic is encrypted too", async () => {
  const flip = (_kek: unknown, bytes: Buffer) => bytes.map((byte) => ~byte);
  const client = clientWith({ services: { flip: { wrap: flip, unwrap: async (kek, bytes) => flip(kek, bytes) } } });
  await register("flipped", encrypting({ "encrypt.kek.name": "flipping", "encrypt.kms.type": "flip" }));
  await expect(write(avro({ registry }), "flipped", person.value)).rejects.toThrow("no key service flip");
  const serde = avro({ registry: client });
  const copy = await write(serde, "copy", await read(serde, "flipped", await write(serde, "flipped", person.value)));
  expect(copy.includes("hidden")).toBe(false);
  expect(await read(avro({ registry: client }), "copy", copy)).toEqual(person.value);
});

test("Protobuf's maps and JSON's alternatives are followed", async () => {
  const text =
    'syntax = "proto3"; message A { map<string, B> by = 1; map<int32, string> s = 2; } message B { string s = 1; }';
  await register("maps", encrypting(), {
    type: "PROTOBUF",
    text,
    references: [],
    metadata: { tags: { "*.s": ["PII"] } },
  });
  const branch = (kind: string, tags: string[]) => ({
    properties: { kind: { const: kind }, s: { type: "string", "confluent:tags": tags } },
  });
  await register("kinds", encrypting(), {
    type: "JSON",
    text: JSON.stringify({ items: { oneOf: [branch("a", []), branch("b", ["PII"])] } }),
    references: [],
  });
  for (const [topic, serde, value] of [
    ["maps", protobuf, { by: { open: { s: "hidden" } }, s: { 1: "hidden", 2: "" } }],
    [
      "kinds",
      jsonSchema,
      [
        { kind: "a", s: "open" },
        { kind: "b", s: "hidden" },
      ],
    ],
  ] as const) {
    const bytes = await write(serde({ registry }), topic, value);
    expect(bytes.toString("latin1").match(/hidden|open/g)).toEqual(["open"]);
    expect(await read(serde({ registry }), topic, bytes)).toEqual(value);
  }
});

test("a write that would leave a tagged value readable is refused", async () => {
  const tags = { "confluent:tags": ["PII"] };
  const recordOf = (field: object) =>
    JSON.stringify({ type: "record", name: "R", fields: [{ name: "card", ...field }] });
  for (const [index, [type, text, problem]] of (
    [
      ["AVRO", recordOf({ type: ["string", "long"], ...tags }), "R.card has the type long"],
      ["AVRO", recordOf({ type: { type: "record", name: "Inner", fields: [] }, ...tags }), "no field has such a tag"],
      ["JSON", JSON.stringify({ additionalProperties: { type: "string", ...tags } }), "do not look for it"],
    ] as const
  ).entries()) {
    const stored = await register(`unfit${index}`, encrypting(), { type, text, references: [] });
    await expect(rulesFor(registry, stored, { subject: "s", direction: "write" })).rejects.toThrow(problem);
  }
  await register("untagged", encrypting(), {
    type: "AVRO",
    text: recordOf({ type: "string", ...tags }),
    references: [],
  });
  const derived = avro({ registry, schema: recordOf({ type: "string" }) });
  await expect(write(derived, "untagged", { card: "hidden" })).rejects.toThrow("has no tag in this schema");
  await register("cel", encrypting({}, { type: "CEL" }));
  await expect(write(avro({ registry }), "cel", person.value)).rejects.toThrow("its rule hide (CEL) is not supported");
});
