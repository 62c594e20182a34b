import { expect, test } from "vitest";
import type { FormField } from "../../contract/index.ts";
import { draftJson, initialDraft } from "./form-model.ts";

const leaf = (name: string, kind: FormField["kind"], initial: string | null = null): FormField => ({
  name,
  kind,
  documentation: null,
  isRequired: initial === null,
  initial,
});
const order: FormField = {
  ...leaf("Order", "record"),
  fields: [
    leaf("id", "whole"),
    leaf("city", "text", '"Wien"'),
    { ...leaf("note", "union", "null"), fields: [leaf("", "null"), { ...leaf("string", "text"), tag: "string" }] },
    { ...leaf("tags", "list"), fields: [leaf("", "text")] },
    { ...leaf("size", "choice"), options: ["S", "M"] },
  ],
};

test("a form starts with the schema's defaults, and names the field that is wrong", () => {
  const { json, errors } = draftJson(order, initialDraft(order));
  expect(json).toBe('{"id":null,"city":"Wien","note":null,"tags":[],"size":"S"}');
  expect(errors).toEqual([{ path: "id", message: "has to be an integer" }]);
});

test("defaults of every kind are filled in, with all digits", () => {
  const branches = [
    leaf("null", "null"),
    { ...leaf("long", "whole"), tag: "long" },
    { ...leaf("string", "text"), tag: "string" },
  ];
  const id = leaf("id", "whole");
  const field: FormField = {
    ...leaf("Order", "record"),
    fields: [
      { ...leaf("big", "union", '{"long":9007199254740993}'), fields: branches },
      { ...leaf("plain", "union", '"x"'), fields: [leaf("string", "text"), leaf("null", "null")] },
      { ...leaf("tags", "list", '["a","b"]'), fields: [leaf("", "text")] },
      { ...leaf("limits", "map", '{"day": 9223372036854775807}'), fields: [leaf("", "whole")] },
      { ...leaf("of", "record", '{"id":7}'), fields: [id] },
    ],
  };
  expect(draftJson(field, initialDraft(field))).toEqual({
    json: '{"big":{"long":9007199254740993},"plain":"x","tags":["a","b"],"limits":{"day":9223372036854775807},"of":{"id":7}}',
    errors: [],
  });
});

test("an optional field without a default is written only if it is filled in, and numbers stay numbers in a choice", () => {
  const optional = (field: FormField): FormField => ({ ...field, isRequired: false });
  const inner = { ...optional(leaf("at", "record")), fields: [optional(leaf("city", "text"))] };
  const size = { ...optional(leaf("size", "choice")), options: ["1", "2"], values: ["1", "2"] };
  const field: FormField = {
    ...leaf("Order", "record"),
    fields: [optional(leaf("total", "number")), optional(leaf("isPaid", "boolean")), inner, size],
  };
  const draft = initialDraft(field);
  expect(draftJson(field, draft)).toEqual({ json: "{}", errors: [] });
  const parts = draft.parts.map((part, index) => (index === 3 ? { ...part, text: "2" } : part));
  expect(draftJson(field, { ...draft, parts }).json).toBe('{"size":2}');
});

test("digits stay, and the branch of a union carries its name", () => {
  const draft = initialDraft(order);
  const parts = [...draft.parts];
  parts[0] = { ...parts[0]!, text: "9007199254740993" };
  parts[2] = { ...parts[2]!, branch: 1, parts: [parts[2]!.parts[0]!, { ...parts[2]!.parts[1]!, text: 'say "hi"' }] };
  parts[3] = { ...parts[3]!, parts: [{ text: "a", branch: 0, parts: [], names: [] }] };
  expect(draftJson(order, { ...draft, parts })).toEqual({
    json: '{"id":9007199254740993,"city":"Wien","note":{"string":"say \\"hi\\""},"tags":["a"],"size":"S"}',
    errors: [],
  });
});
