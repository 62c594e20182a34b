// Finds the tags in a JSON schema: the keyword `confluent:tags` of objects and their properties. The path of a tagged part also contains the types around it,
// as in Confluent's registry: `object.items.array.object.price`.
import { isJsonArray, isJsonObject, type Json } from "@blumfeld/core/json";
import type { TaggedPart } from "../schema.ts";

const unions = ["allOf", "anyOf", "oneOf"];

export function taggedParts(root: Json): TaggedPart[] {
  const found: TaggedPart[] = [];
  const add = (schema: Json | undefined, path: string, kind: TaggedPart["kind"]): void => {
    const tags = isJsonObject(schema) ? schema.get("confluent:tags") : undefined;
    if (isJsonArray(tags)) found.push({ path, kind, tags: tags.filter((tag) => typeof tag === "string") });
  };
  const visit = (schema: Json | undefined, above: string): void => {
    if (!isJsonObject(schema)) return;
    const properties = schema.get("properties");
    if (isJsonObject(properties)) {
      add(schema, `${above}object`, "record");
      for (const [name, property] of properties) {
        const path = `${above}object.${name}`;
        // A property that is an object with properties of its own is left out here, because `visit` adds it as a record.
        if (!isJsonObject(property) || !property.has("properties")) add(property, path, "field");
        visit(property, `${path}.`);
      }
    }
    visit(schema.get("items"), `${above}array.`);
    visit(schema.get("not"), `${above}not.`);
    for (const keyword of unions) {
      const branches = schema.get(keyword);
      if (!isJsonArray(branches)) continue;
      for (const [index, branch] of branches.entries()) visit(branch, `${above}${keyword.toLowerCase()}.${index}.`);
    }
  };
  visit(root, "");
  return found;
}
