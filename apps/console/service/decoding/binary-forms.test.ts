// Tests the decoders of binary formats that need no schema, with the examples of the formats' own specifications.
import { expect, test } from "vitest";
import { cborText } from "./cbor.ts";
import { messagePackText } from "./messagepack.ts";
import { protobufText } from "./protobuf-fields.ts";

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");

// The examples of RFC 8949, appendix A.
test.each([
  ["1903e8", "1000"],
  ["1bffffffffffffffff", "18446744073709551615"],
  ["c249010000000000000000", "18446744073709551616"],
  ["3bffffffffffffffff", "-18446744073709551616"],
  ["c349010000000000000000", "-18446744073709551617"],
  ["f93e00", "1.5"],
  ["f90001", "5.960464477539063e-8"],
  ["f9c400", "-4"],
  ["fa47c35000", "100000"],
  ["fb3ff199999999999a", "1.1"],
  ["f97e00", '"NaN"'],
  ["f6", "null"],
  ["f0", '{"simple":16}'],
  ["c074323031332d30332d32315432303a30343a30305a", '"2013-03-21T20:04:00Z"'],
  ["d74401020304", '{"tag":23,"value":{"base64":"AQIDBA=="}}'],
  ["62c3bc", '"ü"'],
  ["8301820203820405", "[1,[2,3],[4,5]]"],
  ["a201020304", '{"1":2,"3":4}'],
  ["a26161016162820203", '{"a":1,"b":[2,3]}'],
  ["5f42010243030405ff", '{"base64":"AQIDBAU="}'],
  ["7f657374726561646d696e67ff", '"streaming"'],
  ["9f018202039f0405ffff", "[1,[2,3],[4,5]]"],
  ["bf61610161629f0203ffff", '{"a":1,"b":[2,3]}'],
])("CBOR %s is %s", (bytes, text) => expect(cborText(hex(bytes))).toBe(text));

// The first example is from msgpack.org; the others follow the tables of the specification.
test.each([
  ["82a7636f6d70616374c3a6736368656d6100", '{"compact":true,"schema":0}'],
  ["cfffffffffffffffff", "18446744073709551615"],
  ["d38000000000000000", "-9223372036854775808"],
  ["e0", "-32"],
  ["d1ff7f", "-129"],
  ["cb3ff199999999999a", "1.1"],
  ["c403010203", '{"base64":"AQID"}'],
  ["d90161", '"a"'],
  ["dc0002c2c0", "[false,null]"],
  ["de000101a131", '{"1":"1"}'],
  ["d6ff00000001", '"1970-01-01T00:00:01Z"'],
  ["d7ff77359400 00000001", '"1970-01-01T00:00:01.5Z"'],
  ["d40501", '{"extension":5,"value":{"base64":"AQ=="}}'],
])("MessagePack %s is %s", (bytes, text) => expect(messagePackText(hex(bytes))).toBe(text));

// The examples of the page "Encoding" on protobuf.dev.
test.each([
  ["089601", '{"1":150}'],
  ["120774657374696e67", '{"2":"testing"}'],
  ["1a03089601", '{"3":{"1":150}}'],
  ["220568656c6c6f280128022803", '{"4":"hello","5":[1,2,3]}'],
])("Protobuf %s is %s", (bytes, text) => expect(protobufText(hex(bytes))).toBe(text));

test.each([
  ["CBOR", cborText, "1903", "too early"],
  ["CBOR", cborText, "0000", "ends at byte 1 of 2"],
  ["CBOR", cborText, "9bffffffffffffffff", "too early"],
  ["CBOR", cborText, "81".repeat(200), "nested deeper"],
  ["CBOR", cborText, "a1".repeat(40) + "00".repeat(41), "nested too deeply in other keys"],
  ["MessagePack", messagePackText, "81".repeat(40) + "00".repeat(41), "nested too deeply in other keys"],
  ["MessagePack", messagePackText, "c1", "no value begins"],
  ["MessagePack", messagePackText, "ddffffffff", "no room for 4294967295 more"],
  ["Protobuf", protobufText, "07", "no field has"],
  ["Protobuf", protobufText, "0880808080808080808080", "too long"],
])("damaged %s is refused with a reason", (_, decode, bytes, reason) =>
  expect(() => decode(hex(bytes))).toThrow(reason),
);
