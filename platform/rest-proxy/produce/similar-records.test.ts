import { seededRandom } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { JsonProblem } from "../base/json-problem.ts";
import { JsonReader } from "../json/json-reader.ts";
import { readRecordRequest } from "./record-request.ts";
import { SimilarRecords } from "./similar-records.ts";

/** Records in which DATA stands for any data. */
const forms = [
  '{"value":{"type":"BINARY","data":DATA}}',
  '{"value":{"data":DATA,"type":"JSON"},"key":{"type":"STRING","data":DATA}}',
  ' {"partition_id": 1, "key": {"data": DATA}, "value": {"schema_id": 7, "data": DATA} }',
  '{"value":{"type":"JSON","data":DATA,"data":DATA}}',
  '{"key":{"type":"STRING","data":DATA},"value":null}',
  '{"value":{"type":"JSON","data":DATA},"timestamp":"2026-01-01T00:00:00Z"}',
  '{"value":{"type":"JSON","data":DATA},"headers":[{"name":"a","value":"YWJj"}]}',
  '{"key":{"type":"STRING","data":DATA},"value":{"type":"JSON","data":DATA},"partition_id":1}',
  '{"key":{"type":"STRING","data":DATA},"value":{"type":"JSON","data":DATA},"partition_id":2}',
  '{"headers":[{"name":"a","value":"ISEh"}],"headers":null,"value":{"type":"JSON","data":DATA}}',
  '{"partition_id":2}',
  `{"value":{"type":"JSON","schema":"${"x".repeat(600)}","data":DATA}}`,
];
const data = [
  '"YWJj"',
  '"a \\" b"',
  '""',
  "null",
  "12",
  '{"a":[1, "}"]}',
  "[]",
  "true",
  " null",
  " 5",
  '"\\\\"',
  "-0.5e3",
];

test("records are read as by themselves, whatever the record before them was like", () => {
  const random = seededRandom(3);
  const pick = (from: readonly string[]): string => from[random.below(from.length)]!;
  const records = new SimilarRecords();
  for (let round = 0, form = pick(forms); round < 2_000; round++) {
    if (random.below(3) === 0) form = pick(forms);
    const text = `${form.replaceAll("DATA", () => pick(data))}{}`;
    const [reader, alone] = [new JsonReader(Buffer.from(text)), new JsonReader(Buffer.from(text))];
    const request = records.read(reader, text.length - 2);
    expect([request, reader.at], text).toEqual([readRecordRequest(alone), alone.at]);
  }
});

test("a header that is no base64 is refused after a record with the decoded bytes of this header", () => {
  const records = new SimilarRecords();
  const read = (value: string): unknown => {
    const text = `{"headers":[{"name":"a","value":"${value}"}],"headers":null,"value":{"data":1}}`;
    return records.read(new JsonReader(Buffer.from(text)), text.length);
  };
  read("ISE");
  expect(() => read("!!E")).toThrow("The value of a header is a base64 string");
});

test("data that are no JSON are refused after a record of the same form too", () => {
  const records = new SimilarRecords();
  const read = (text: string): unknown => records.read(new JsonReader(Buffer.from(text)), text.length);
  read('{"value":{"type":"JSON","data":1}}');
  for (const wrong of ["01", "nul", "{", "1 2", "]"])
    expect(() => read(`{"value":{"type":"JSON","data":${wrong}}}`), wrong).toThrow(JsonProblem);
});
