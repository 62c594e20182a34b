// Rewrites chosen properties in a JSON value. A property's choice also holds for the items of its arrays. Of several
// alternatives, all count that fit the value's shape: a check of strings would judge clear text and ciphertext differently.
import {
  isJsonArray,
  isJsonObject,
  type Json,
  type JsonObject,
  JsonProblem,
  parseJson,
  writeJson,
} from "@blumfeld/core/json";
import { eachSubschema } from "../json-schema/keywords.ts";
import { jsonSchemaLimits } from "../json-schema/limits.ts";
import type { Place, Resource, Resources } from "../json-schema/resources.ts";
import { SchemaError, ValueError } from "../schema.ts";
import {
  type FieldChange,
  type FieldChoice,
  type FieldRewriter,
  hasOnlyOtherFields,
  type SchemaField,
} from "./rewriter.ts";

interface Part {
  readonly schema: JsonObject;
  readonly resource: Resource;
}

/** How many paths a schema may have. References can multiply them. */
const pathCountMax = 100_000;

const listOf = (json: Json | undefined): readonly Json[] =>
  isJsonArray(json) ? json : json === undefined ? [] : [json];
const tagsOf = (schema: Json): string[] =>
  listOf(isJsonObject(schema) ? schema.get("confluent:tags") : undefined).filter((tag) => typeof tag === "string");
const propertiesOf = ({ schema }: Part): JsonObject => {
  const properties = schema.get("properties");
  return isJsonObject(properties) ? properties : new Map();
};

export function jsonRewriter(resources: Resources, choice: FieldChoice): FieldRewriter {
  const walk = new Walk(resources, choice);
  const root = [{ schema: resources.root.root, resource: resources.root }];
  return {
    fields: walk.fieldsOf(root),
    rewrite(payload, change) {
      try {
        const json = parseJson(payload.toString("utf8"), { depthMax: jsonSchemaLimits.depthMax });
        return Buffer.from(writeJson(walk.rewrite(root, json, "$", false, change)));
      } catch (error) {
        throw error instanceof JsonProblem ? new ValueError(`the data is not JSON: ${error.message}`) : error;
      }
    },
  };
}

class Walk {
  readonly #resources: Resources;
  readonly #choice: FieldChoice;

  constructor(resources: Resources, choice: FieldChoice) {
    this.#resources = resources;
    this.#choice = choice;
  }

  rewrite(places: readonly Place[], value: Json, path: string, isChosen: boolean, change: FieldChange): Json {
    if (value === null) return null;
    if (!isJsonObject(value) && !isJsonArray(value)) {
      if (!isChosen) return value;
      if (typeof value !== "string") throw new ValueError(`${path} is to be encrypted, so it must be a string`, path);
      return change(Buffer.from(value), true).toString("utf8");
    }
    const parts = this.#parts(places, value);
    if (isJsonArray(value)) {
      const items = this.#items(parts);
      return value.map((item) => this.rewrite(items, item, path, isChosen, change));
    }
    const properties = this.#properties(parts);
    if (isChosen && properties.size === 0)
      throw new ValueError(`${path} is to be encrypted, so it must be a string`, path);
    const members = [...value].map(([name, member]): [string, Json] => {
      const own = properties.get(name);
      const inner = `${path}.${name}`;
      return [name, own === undefined ? member : this.rewrite(own, member, inner, this.#isChosen(inner, own), change)];
    });
    return new Map(members);
  }

  fieldsOf(root: readonly Place[]): SchemaField[] {
    const fields: SchemaField[] = [];
    const followed = new Set<Json>();
    /** Returns whether a chosen field is in or below these schemas. */
    const visit = (parts: readonly Part[], above: string, outer: ReadonlySet<Json>): boolean => {
      let hasChosen = false;
      for (const [name, places] of this.#properties(parts)) {
        if (fields.length > pathCountMax) throw new SchemaError(`the schema has more than ${pathCountMax} paths`);
        const path = `${above}.${name}`;
        const schemas = places.map(({ schema }) => schema);
        for (const schema of schemas) followed.add(schema);
        const inner = this.#withItems(places);
        const isRepeated = schemas.every((schema) => outer.has(schema));
        const isBelow = isRepeated ? null : visit(inner, path, new Set([...outer, ...schemas]));
        const isChosen = this.#isChosen(path, places);
        const isRecord = inner.some((part) => propertiesOf(part).size > 0);
        const obstacle = isRecord ? (isBelow === false ? hasOnlyOtherFields : null) : obstacleOf(inner);
        fields.push({ path, isChosen, obstacle: isChosen ? obstacle : null });
        hasChosen ||= isChosen || isBelow === true;
      }
      return hasChosen;
    };
    visit(this.#withItems(root), "$", new Set());
    return [...fields, ...this.#strayTags(root, followed)];
  }

  /** Tags that no client follows, such as those under `additionalProperties`. Their values would stay as they are. */
  #strayTags(root: readonly Place[], followed: ReadonlySet<Json>): SchemaField[] {
    const found: SchemaField[] = [];
    const seen = new Set<Json>();
    const visit = ({ resource, schema }: Place, path: string): void => {
      if (!isJsonObject(schema) || seen.has(schema)) return;
      seen.add(schema);
      const tags = followed.has(schema) || schema.has("properties") ? [] : tagsOf(schema);
      if (tags.length > 0 && this.#choice("", tags) && !this.#choice("", []))
        found.push({ path, isChosen: true, obstacle: "has its tag in a location where clients do not look for it" });
      const reference = schema.get("$ref");
      if (typeof reference === "string") visit(this.#resources.resolve(reference, resource), reference);
      eachSubschema(schema, (inner, pointer) => {
        if (!/^(\$defs|definitions)\//.test(pointer))
          visit(this.#resources.placeOf(inner, resource), `${path}/${pointer}`);
      });
    };
    for (const place of root) visit(place, "#");
    return found;
  }

  #isChosen(path: string, places: readonly Place[]): boolean {
    return this.#choice(
      path,
      places.flatMap(({ schema }) => tagsOf(schema)),
    );
  }

  /** The schemas, and those that they refer to or combine. With a value: only the alternatives that fit its shape. */
  #parts(places: readonly Place[], value?: Json, seen = new Set<Json>()): Part[] {
    return places.flatMap(({ resource, schema }) => {
      if (!isJsonObject(schema) || seen.has(schema)) return [];
      seen.add(schema);
      const below = (keyword: string) =>
        listOf(schema.get(keyword)).map((one) => this.#resources.placeOf(one, resource));
      const reference = schema.get("$ref");
      const always = [
        ...below("allOf"),
        ...(typeof reference === "string" ? [this.#resources.resolve(reference, resource)] : []),
      ];
      const parts = [{ schema, resource }, ...this.#parts(always, value, seen)];
      for (const branch of [...below("oneOf"), ...below("anyOf")]) {
        const inner = this.#parts([branch], value, new Set(seen));
        if (value === undefined || inner.every((part) => fitsShape(part, value))) parts.push(...inner);
      }
      return parts;
    });
  }

  #items(parts: readonly Part[]): Place[] {
    return parts.flatMap(({ resource, schema }) => {
      const items = schema.get("items");
      return isJsonObject(items) ? [this.#resources.placeOf(items, resource)] : [];
    });
  }

  #withItems(places: readonly Place[]): Part[] {
    const seen = new Set<Json>();
    const all: Part[] = [];
    for (let next = places; next.length > 0;) {
      const parts = this.#parts(next, undefined, seen);
      for (const part of parts) seen.add(part.schema);
      all.push(...parts);
      next = this.#items(parts);
    }
    return all;
  }

  #properties(parts: readonly Part[]): Map<string, Place[]> {
    const found = new Map<string, Place[]>();
    for (const part of parts)
      for (const [name, schema] of propertiesOf(part))
        found.set(name, [...(found.get(name) ?? []), this.#resources.placeOf(schema, part.resource)]);
    return found;
  }
}

function obstacleOf(parts: readonly Part[]): string | null {
  if (parts.some(({ schema }) => schema.has("enum") || schema.has("const"))) return "is an enum";
  const types = parts.flatMap(({ schema }) => listOf(schema.get("type")));
  if (types.includes("string")) return null;
  const other = types.find((type) => type !== "null" && type !== "array");
  return other === undefined ? "does not have the type string" : `has the type ${other}`;
}

/** Whether an object or an array has the type, the required properties and the constants of a schema. */
function fitsShape(part: Part, value: Json): boolean {
  const types = listOf(part.schema.get("type"));
  if (types.length > 0 && !types.includes(isJsonArray(value) ? "array" : "object")) return false;
  if (!isJsonObject(value)) return true;
  if (!listOf(part.schema.get("required")).every((name) => value.has(name as string))) return false;
  return [...propertiesOf(part)].every(([name, schema]) => {
    const member = value.get(name);
    if (member === undefined || typeof member === "object" || !isJsonObject(schema)) return true;
    if (schema.has("const")) return schema.get("const") === member;
    return !schema.has("enum") || listOf(schema.get("enum")).includes(member);
  });
}
