// What a user fills in for a record with a schema, and the JSON that is made of it. Numbers keep exactly the digits that were typed.
import { jsonParts } from "@blumfeld/core/json";
import type { FormField } from "../../contract/index.ts";

/** What a user has filled in for one field. Which of these properties are used depends on the field's kind. */
export interface Draft {
  readonly text: string;
  /** For a union: the index of the chosen branch; -1: none, which only an optional field may have. */
  readonly branch: number;
  /** What is filled in for the parts of the field: the fields of a record, the items of a list or a map, the branches of a union. */
  readonly parts: readonly Draft[];
  /** For a map: the names of its items, in the order of `parts`. */
  readonly names: readonly string[];
}

export interface FormError {
  /** Which field has the error: its name after those of the fields that contain it, such as `order.total`. */
  readonly path: string;
  readonly message: string;
}

const blank: Draft = { text: "", branch: 0, parts: [], names: [] };

/** Whether the record may be written without this field. A field with a default is always written, so that users see what they send. */
export const canBeLeftOut = ({ initial, isRequired }: FormField): boolean => !isRequired && initial === null;

/** What a field contains before the user fills it in. `json`: the schema's default, or the part of an outer field's default that belongs to this field. */
export function initialDraft(field: FormField, json: string | null = field.initial, depth = 0): Draft {
  // A schema may contain itself. So fields that lie more than 8 levels deep are made only when the user opens them.
  if (depth > 8) return blank;
  const fields = field.fields ?? [];
  const members = json === null ? [] : jsonParts(json);
  switch (field.kind) {
    case "record": {
      const own = new Map(members.map((member) => [member.name, member.text]));
      return {
        ...blank,
        parts: fields.map((part) => initialDraft(part, own.get(part.name) ?? part.initial, depth + 1)),
      };
    }
    case "union": {
      const { at, inner } = json === null ? { at: canBeLeftOut(field) ? -1 : 0, inner: null } : branchOf(fields, json);
      const parts = fields.map((part, index) => initialDraft(part, index === at ? inner : part.initial, depth + 1));
      return { ...blank, branch: at, parts };
    }
    case "list":
    case "map":
      return {
        ...blank,
        parts: members.map((member) => initialDraft(fields[0]!, member.text, depth + 1)),
        names: members.map(({ name }) => name ?? ""),
      };
    case "boolean":
      return { ...blank, text: json ?? (canBeLeftOut(field) ? "" : "false") };
    case "choice":
      return { ...blank, text: plainText(json) || (canBeLeftOut(field) ? "" : (field.options?.[0] ?? "")) };
    default:
      return { ...blank, text: plainText(json) };
  }
}

const beginnings: Partial<Readonly<Record<FormField["kind"], RegExp>>> = {
  null: /^null$/,
  boolean: /^(true|false)$/,
  whole: /^-?\d+$/,
  number: /^[-\d]/,
  record: /^\{/,
  map: /^\{/,
  list: /^\[/,
};

/** Finds the branch of a union to which a value belongs. `inner` is the value without the branch's name. */
function branchOf(branches: readonly FormField[], json: string): { at: number; inner: string } {
  const [only, ...others] = jsonParts(json);
  const named = branches.findIndex(({ tag }) => tag != null && tag === only?.name);
  if (named >= 0 && others.length === 0) return { at: named, inner: only!.text };
  const at = branches.findIndex(({ kind, tag }) => tag == null && (beginnings[kind] ?? /^"/).test(json));
  return { at: Math.max(0, at), inner: json };
}

/** Whether nothing is filled in for an optional field, so that the record is written without it. */
function isLeftOut(field: FormField, draft: Draft): boolean {
  if (!canBeLeftOut(field)) return false;
  switch (field.kind) {
    case "record":
      return (field.fields ?? []).every((part, index) => isLeftOut(part, draft.parts[index] ?? blank));
    case "union":
      return draft.branch < 0;
    case "list":
    case "map":
      return draft.parts.length === 0;
    default:
      return draft.text.trim() === "";
  }
}

/** Turns a default, which is JSON, into what stands in the field: a text without its quotes. */
function plainText(json: string | null): string {
  if (json === null || json === "null") return "";
  return json.startsWith('"') ? String(JSON.parse(json)) : json;
}

export function draftJson(field: FormField, draft: Draft, path = ""): { json: string; errors: FormError[] } {
  const errors: FormError[] = [];
  const partJson = (part: FormField, of: Draft, name: string): string => {
    const made = draftJson(part, of, path === "" ? name : `${path}.${name}`);
    errors.push(...made.errors);
    return made.json;
  };
  const parts = field.fields ?? [];
  switch (field.kind) {
    case "record": {
      const members = parts.flatMap((part, index) => {
        const of = draft.parts[index] ?? initialDraft(part);
        return isLeftOut(part, of) ? [] : [`${JSON.stringify(part.name)}:${partJson(part, of, part.name)}`];
      });
      return { json: `{${members.join(",")}}`, errors };
    }
    case "list":
      return {
        json: `[${draft.parts.map((item, index) => partJson(parts[0]!, item, String(index))).join(",")}]`,
        errors,
      };
    case "map":
      return {
        json: `{${draft.parts.map((item, index) => `${JSON.stringify(draft.names[index] ?? "")}:${partJson(parts[0]!, item, draft.names[index] ?? "")}`).join(",")}}`,
        errors,
      };
    case "union": {
      const branch = parts[draft.branch] ?? parts[0];
      if (branch === undefined || branch.kind === "null") return { json: "null", errors };
      const json = partJson(branch, draft.parts[draft.branch] ?? initialDraft(branch), branch.name || field.name);
      return { json: branch.tag ? `{${JSON.stringify(branch.tag)}:${json}}` : json, errors };
    }
    default:
      return leafJson(field, draft.text, path);
  }
}

function leafJson(field: FormField, text: string, path: string): { json: string; errors: FormError[] } {
  const wrong = (message: string): { json: string; errors: FormError[] } => ({
    json: "null",
    errors: [{ path, message }],
  });
  switch (field.kind) {
    case "null":
      return { json: "null", errors: [] };
    case "boolean":
      return { json: text === "true" ? "true" : "false", errors: [] };
    case "whole":
      return /^-?\d+$/.test(text.trim()) ? { json: text.trim(), errors: [] } : wrong("has to be an integer");
    case "number":
      return /^-?\d+(\.\d+)?([eE][+-]?\d+)?$/.test(text.trim())
        ? { json: text.trim(), errors: [] }
        : wrong("has to be a number");
    case "choice": {
      const at = field.options?.indexOf(text) ?? -1;
      return at < 0
        ? wrong("has to be one of the choices")
        : { json: field.values?.[at] ?? JSON.stringify(text), errors: [] };
    }
    default:
      return { json: JSON.stringify(text), errors: [] };
  }
}
