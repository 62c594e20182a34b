// Checks a new schema: every keyword must have a valid value, and every reference must lead to a schema. Stored schemas are read without these checks.
import { isJsonObject, type Json } from "@blumfeld/core/json";
import { SchemaError } from "../schema.ts";
import { checkKeywords, draftOf, eachSubschema } from "./keywords.ts";
import type { Resource, Resources } from "./resources.ts";

const referenceKeywords = ["$ref", "$dynamicRef"];

/** Checks a schema and all schemas inside it. If one is wrong, throws a `SchemaError` with the path of the keyword, such as `#/properties/price/type`. */
export function checkSchema(resources: Resources): void {
  const { root } = resources;
  const visit = (schema: Json, outer: Resource, path: string): void => {
    if (!isJsonObject(schema)) return;
    const { resource } = resources.placeOf(schema, outer);
    const draft = draftOf(schema) ?? resource.draft;
    // Up to draft 7, keywords beside a `$ref` are ignored.
    if (draft > 7 || !schema.has("$ref")) checkKeywords(schema, draft, path);
    for (const keyword of referenceKeywords) {
      const reference = schema.get(keyword);
      if (reference === undefined) continue;
      if (typeof reference !== "string") throw new SchemaError(`${keyword} is not a string`, `${path}/${keyword}`);
      try {
        resources.resolve(reference, resource);
      } catch (error) {
        throw error instanceof SchemaError
          ? new SchemaError(error.message, `${path}/${keyword}`, error.missing)
          : error;
      }
    }
    eachSubschema(schema, (subschema, pointer) => visit(subschema, resource, `${path}/${pointer}`));
  };
  visit(root.root, root, "#");
}
