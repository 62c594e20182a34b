// Makes the form for a JSON Schema. Parts that a form cannot express, such as patterns of names, are filled in as text.
import { parseExact } from "@blumfeld/core/json";
import type { FormField } from "../../contract/index.ts";
import { valueText } from "../decoding/value-text.ts";

interface Schema {
  readonly type?: string | readonly string[];
  readonly title?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly oneOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
}

const depthMax = 12;
const kinds: Readonly<Record<string, FormField["kind"]>> = {
  string: "text",
  integer: "whole",
  number: "number",
  boolean: "boolean",
  null: "null",
};

/** The form for the text of a JSON Schema. Integers in it keep all their digits. */
export const jsonForm = (text: string): FormField => jsonField("", parseExact(text) as Schema, true, 0);

function jsonField(name: string, schema: Schema, isRequired: boolean, depth: number): FormField {
  const base = {
    name,
    documentation: schema.description ?? schema.title ?? null,
    isRequired,
    initial:
      schema.default === undefined
        ? schema.const === undefined
          ? null
          : valueText(schema.const)
        : valueText(schema.default),
  };
  if (depth >= depthMax) return { ...base, kind: "text" };
  const inner = (one: Schema, at = 0): FormField => jsonField(one.title ?? `${at + 1}`, one, true, depth + 1);
  if (schema.enum !== undefined)
    return {
      ...base,
      kind: "choice",
      options: schema.enum.map((one) => (typeof one === "string" ? one : valueText(one))),
      values: schema.enum.map((one) => valueText(one)),
    };
  const branches = schema.oneOf ?? schema.anyOf;
  if (branches !== undefined) return { ...base, kind: "union", fields: branches.map(inner) };
  if (Array.isArray(schema.type))
    return {
      ...base,
      kind: "union",
      fields: schema.type.map((type: string) =>
        jsonField(type, { ...schema, type, default: undefined }, true, depth + 1),
      ),
    };
  if (schema.type === "array") return { ...base, kind: "list", fields: [inner(schema.items ?? {})] };
  if (schema.type === "object" || schema.properties !== undefined) {
    const properties = Object.entries(schema.properties ?? {});
    const others = schema.additionalProperties;
    if (properties.length === 0 && typeof others === "object") return { ...base, kind: "map", fields: [inner(others)] };
    const fields = properties.map(([key, one]) =>
      jsonField(key, one, schema.required?.includes(key) === true, depth + 1),
    );
    return { ...base, kind: "record", fields };
  }
  return { ...base, kind: kinds[String(schema.type)] ?? "text" };
}
