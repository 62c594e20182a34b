// One person in each format, for tests of field encryption. Every value that contains `hidden` is in a field with the tag
// PII: inline, or by the metadata.
import type { Serde } from "@blumfeld/client";
import type { NewSchema, SchemaRule } from "../client/index.ts";
import { avro, jsonSchema, protobuf, type SchemaSerdeOptions } from "../serdes/index.ts";

const pii = { "confluent:tags": ["PII"] };
const tagged = '[(confluent.field_meta).tags = "PII"]';
const common = {
  name: "open",
  age: 300,
  card: "hidden é, and longer than two blocks of AES",
  blank: "",
  nick: "hidden 16 bytes.",
  phones: ["hidden 1", "hidden 2"],
  homes: [{ street: "hidden street", zip: "open" }],
};
const photo = Buffer.from("hidden \xff", "latin1");
const homeFields = [
  { name: "street", type: "string" },
  { name: "zip", type: "string" },
];

export interface TaggedFormat {
  readonly schema: NewSchema;
  readonly value: Readonly<Record<string, unknown>>;
  readonly serde: (options: SchemaSerdeOptions) => Serde<unknown>;
}

export const taggedFormats: Readonly<Record<"avro" | "json" | "protobuf", TaggedFormat>> = {
  avro: {
    serde: avro,
    value: { ...common, photo, none: null, notes: { a: "hidden note" } },
    schema: {
      type: "AVRO",
      references: [],
      metadata: { tags: { "hr.Home.street": ["PII"] } },
      text: JSON.stringify({
        type: "record",
        name: "hr.Person",
        fields: [
          { name: "name", type: "string" },
          { name: "age", type: "int" },
          { name: "card", type: "string", ...pii },
          { name: "blank", type: "string", ...pii },
          { name: "nick", type: ["null", "string"], ...pii },
          { name: "none", type: ["null", "string"], ...pii },
          { name: "photo", type: "bytes", ...pii },
          { name: "phones", type: { type: "array", items: "string" }, ...pii },
          { name: "notes", type: { type: "map", values: "string" }, ...pii },
          { name: "homes", type: { type: "array", items: { type: "record", name: "Home", fields: homeFields } } },
        ],
      }),
    },
  },
  json: {
    serde: jsonSchema,
    value: { ...common, none: null },
    schema: {
      type: "JSON",
      references: [],
      metadata: { tags: { "$.homes.street": ["PII"] } },
      text: JSON.stringify({
        title: "Person",
        type: "object",
        properties: {
          name: { type: "string" },
          age: { type: "integer" },
          card: { type: "string", ...pii },
          blank: { type: "string", ...pii },
          nick: { oneOf: [{ type: "null" }, { type: "string" }], ...pii },
          none: { type: ["null", "string"], ...pii },
          phones: { type: "array", items: { type: "string" }, ...pii },
          homes: { type: "array", items: { $ref: "#/definitions/Home" } },
        },
        definitions: { Home: { type: "object", properties: { street: { type: "string" }, zip: { type: "string" } } } },
      }),
    },
  },
  protobuf: {
    serde: protobuf,
    value: { ...common, photo: new Uint8Array(photo) },
    schema: {
      type: "PROTOBUF",
      references: [],
      metadata: { tags: { "**.str?et": ["PII"] } },
      text: `syntax = "proto3"; package hr; import "confluent/meta.proto";
        message Person {
          string name = 1; int32 age = 2; string card = 3 ${tagged}; string blank = 4 ${tagged};
          optional string nick = 5 ${tagged}; optional string none = 6 ${tagged}; bytes photo = 7 ${tagged};
          repeated string phones = 8 ${tagged}; repeated Home homes = 9;
        }
        message Home { string street = 1; string zip = 2; }`,
    },
  },
};

/** A rule set that encrypts the fields with the tag PII. */
export const encrypting = (params: Readonly<Record<string, string>> = {}, more: Partial<SchemaRule> = {}) => ({
  domainRules: [
    {
      name: "hide",
      kind: "TRANSFORM",
      mode: "WRITEREAD",
      type: "ENCRYPT",
      tags: ["PII"],
      params: { "encrypt.kek.name": "people", "encrypt.kms.type": "local-kms", "encrypt.kms.key.id": "one", ...params },
      ...more,
    },
  ],
});
