// What a schema counts as in comparisons. Registries distinguish schemas by their kind: a type, a list of values, or a sum (oneOf, anyOf) or product (allOf) of
// other schemas. Several keywords in one place, such as a type beside an enum, count as a product.
import { isJsonArray, isJsonObject, type Json, type JsonObject } from "@blumfeld/core/json";
import { SchemaError } from "../schema.ts";
import type { Identities } from "./identities.ts";
import { jsonSchemaLimits as limits } from "./limits.ts";
import type { Place, Resource, Resources } from "./resources.ts";

export type TypeKind = "string" | "number" | "boolean" | "null" | "array" | "object";
export type Criterion = "allOf" | "anyOf" | "oneOf";

export interface Shape {
  readonly kind: TypeKind | "anything" | "nothing" | "enum" | "const" | "not" | "conditional" | "combined";
  /** The schema's keywords. Empty for the schemas `true` and `false`. */
  readonly schema: JsonObject;
  readonly resource: Resource;
  /** For numbers: whether only integers are allowed. */
  readonly isInteger?: boolean;
  readonly criterion?: Criterion;
  readonly parts?: readonly Shape[];
}

const noKeywords: JsonObject = new Map();

const typeKeywords: readonly (readonly [TypeKind, readonly string[]])[] = [
  [
    "array",
    [
      ...["items", "additionalItems", "prefixItems", "unevaluatedItems", "minItems", "maxItems", "uniqueItems"],
      ...["contains", "minContains", "maxContains"],
    ],
  ],
  [
    "object",
    [
      ...["properties", "required", "minProperties", "maxProperties", "dependencies", "patternProperties"],
      ...["additionalProperties", "propertyNames", "dependentRequired", "dependentSchemas", "unevaluatedProperties"],
    ],
  ],
  ["number", ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"]],
  ["string", ["minLength", "maxLength", "pattern", "format"]],
];
const constraintKeywords = new Set([
  ...typeKeywords.flatMap(([, keywords]) => keywords),
  ...["type", "enum", "const", "not", "allOf", "anyOf", "oneOf", "if"],
]);

/** Converts each schema to its shape, the form in which schemas are compared. Each shape is created only once. */
export class Shapes {
  readonly identities: Identities;
  readonly #resources: Resources;
  /**
   * The shapes that were created so far. A shape is the form in which schemas are compared. The first key is the schema's resource: the document that contains
   * the schema, or the part of it that has an `$id` of its own. The second key is the schema's number in `identities`, which is the same for equal schemas.
   * Equal schemas in two resources may mean different things, because a `$ref` is relative to its resource.
   */
  readonly #known = new Map<Resource, Map<number, Shape>>();

  constructor(resources: Resources, identities: Identities) {
    this.#resources = resources;
    this.identities = identities;
  }

  root(): Shape {
    return this.of(this.#resources.root.root, this.#resources.root);
  }

  of(schema: Json, outer: Resource): Shape {
    return this.#shapeOf(this.#resources.placeOf(schema, outer), 0);
  }

  #shapeOf({ resource, schema }: Place, chain: number): Shape {
    if (!isJsonObject(schema)) return { kind: schema === false ? "nothing" : "anything", schema: noKeywords, resource };
    let shapes = this.#known.get(resource);
    if (shapes === undefined) {
      shapes = new Map();
      this.#known.set(resource, shapes);
    }
    const identity = this.identities.of(schema);
    const known = shapes.get(identity);
    if (known !== undefined) return known;
    if (chain > limits.referenceChainMax)
      throw new SchemaError(
        `more than ${limits.referenceChainMax} $refs lead from one to the next, or they go in a circle`,
      );
    const shape = this.#build(schema, resource, chain);
    shapes.set(identity, shape);
    return shape;
  }

  #build(schema: JsonObject, resource: Resource, chain: number): Shape {
    const parts: Shape[] = [];
    const reference = schema.get("$ref") ?? schema.get("$dynamicRef");
    if (typeof reference === "string") {
      const target = this.#shapeOf(this.#resources.resolve(reference, resource), chain + 1);
      if (resource.draft <= 7 || ![...schema.keys()].some((keyword) => constraintKeywords.has(keyword))) return target;
      parts.push(target);
    }
    if (schema.has("enum")) parts.push({ kind: "enum", schema, resource });
    for (const criterion of ["oneOf", "anyOf", "allOf"] as const) {
      const branches = schema.get(criterion);
      if (isJsonArray(branches)) parts.push(this.#combined(criterion, branches, schema, resource));
    }
    if (schema.has("not")) parts.push({ kind: "not", schema, resource });
    if (schema.has("const")) parts.push({ kind: "const", schema, resource });
    parts.push(...typesOf(schema, resource));
    if (schema.has("if")) parts.push({ kind: "conditional", schema, resource });
    if (parts.length === 1) return parts[0]!;
    if (parts.length === 0) return { kind: "anything", schema, resource };
    return { kind: "combined", schema, resource, criterion: "allOf", parts };
  }

  /**
   * The shape of a combination (`allOf`, `anyOf` or `oneOf`). Equal branches count as one. The branches' shapes are created when they are needed, because a
   * branch may be the schema itself.
   */
  #combined(criterion: Criterion, branches: readonly Json[], schema: JsonObject, resource: Resource): Shape {
    let parts: readonly Shape[] | undefined;
    const partsOf = (): readonly Shape[] => {
      parts ??= [...new Map(branches.map((branch) => [this.identities.of(branch), branch])).values()].map((branch) =>
        this.of(branch, resource),
      );
      return parts;
    };
    return {
      kind: "combined",
      schema,
      resource,
      criterion,
      get parts() {
        return partsOf();
      },
    };
  }
}

function typesOf(schema: JsonObject, resource: Resource): Shape[] {
  const type = schema.get("type");
  if (typeof type === "string") return [typeShape(type, schema, resource)];
  if (isJsonArray(type)) {
    const parts = type.map((name) => typeShape(String(name), schema, resource));
    return parts.length === 1 ? parts : [{ kind: "combined", schema, resource, criterion: "anyOf", parts }];
  }
  return typeKeywords
    .filter(([, keywords]) => keywords.some((keyword) => schema.has(keyword)))
    .map(([kind]) => ({ kind, schema, resource }));
}

function typeShape(name: string, schema: JsonObject, resource: Resource): Shape {
  if (name === "integer") return { kind: "number", schema, resource, isInteger: true };
  return { kind: name as TypeKind, schema, resource };
}
