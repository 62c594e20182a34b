import { schemaOf, struct } from "@blumfeld/connect";
import { Binary, BSON } from "mongodb";
import { expect, test } from "vitest";
import { RawBson, relaxed } from "../base/raw-document.ts";
import { dataOf } from "./structs.ts";

test.each([0, 2, 128])("binary data of the subtype %i keeps its bytes", (subtype) => {
  const bytes = Buffer.from("abc");
  const document = new RawBson(Buffer.from(BSON.serialize({ file: new Binary(bytes, subtype) })));
  expect(dataOf(document, struct({ file: schemaOf("bytes") }), relaxed)).toEqual({ file: bytes });
});
