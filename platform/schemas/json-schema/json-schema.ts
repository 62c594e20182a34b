// JSON Schema, drafts 4, 6, 7, 2019-09 and 2020-12, as a format of the registry.
import { isJsonObject, type Json, JsonProblem, parseJson, writeJson } from "@blumfeld/core/json";
import {
  type CodecOptions,
  type CompatibilityOptions,
  type Incompatibility,
  type ResolvedReference,
  type Schema,
  type SchemaCodec,
  SchemaError,
  type SchemaFormat,
  type TaggedPart,
} from "../schema.ts";
import { finish, type Steps } from "../steps.ts";
import { checkSchema } from "./check.ts";
import { jsonCodec } from "./codec.ts";
import { incompatibilitiesOf } from "./compare.ts";
import type { Draft } from "./keywords.ts";
import { jsonSchemaLimits as limits } from "./limits.ts";
import { Resources } from "./resources.ts";
import { taggedParts } from "./tags.ts";

export const jsonSchemaFormat: SchemaFormat = {
  type: "JSON",
  parse: (text, references, options = {}) => new JsonSchema(text, references, options),
};

interface ParseOptions {
  readonly isNew?: boolean;
  /** The draft that applies if the schema has no `$schema`. */
  readonly draft?: Draft;
}

export class JsonSchema implements Schema {
  readonly type = "JSON";
  readonly text: string;
  readonly json: Json;
  readonly resources: Resources;

  constructor(text: string, references: readonly ResolvedReference[], { draft, isNew = true }: ParseOptions = {}) {
    this.json = read(text, "the schema");
    this.text = writeJson(this.json);
    const texts = references.map((reference) => ({
      ...reference,
      json: read(reference.text, `the reference ${reference.name}`),
    }));
    this.resources = new Resources(this.json, texts, draft);
    if (isNew) checkSchema(this.resources);
  }

  normalizedText(): string {
    return writeJson(this.json, { isSorted: true });
  }

  /**
   * Returns the schema's text. Requests may ask for it in a certain format. Registries have no such formats for JSON Schema, so the text is always the same.
   */
  textAs(_format: string): string {
    return this.text;
  }

  /** The reasons why this schema cannot read what was written with `writer`. Throws a `SchemaError` if the schemas are too large to compare. */
  incompatibilitiesWith(writer: Schema, options: CompatibilityOptions = {}): readonly Incompatibility[] {
    return finish(this.comparisonWith(writer, options));
  }

  comparisonWith(writer: Schema, options: CompatibilityOptions = {}): Steps<readonly Incompatibility[]> {
    return incompatibilitiesOf(asJsonSchema(writer).resources, this.resources, options);
  }

  fieldNames(): readonly string[] {
    const properties = isJsonObject(this.json) ? this.json.get("properties") : undefined;
    return isJsonObject(properties) ? [...properties.keys()] : [];
  }

  taggedParts(): readonly TaggedPart[] {
    return taggedParts(this.json);
  }

  codec(options: CodecOptions = {}): SchemaCodec {
    return jsonCodec(this.resources, options);
  }
}

function asJsonSchema(schema: Schema): JsonSchema {
  if (schema instanceof JsonSchema) return schema;
  throw new TypeError(`a JSON schema is compared with a schema of the type ${schema.type}`);
}

function read(text: string, name: string): Json {
  if (text.length > limits.textLengthMax)
    throw new SchemaError(`${name} has ${text.length} characters, ${limits.textLengthMax} are allowed`);
  let json: Json;
  try {
    json = parseJson(text, { depthMax: limits.depthMax });
  } catch (error) {
    if (!(error instanceof JsonProblem)) throw error;
    throw new SchemaError(`${name} is not valid JSON: ${error.message}`, error.position);
  }
  if (typeof json === "boolean" || isJsonObject(json)) return json;
  throw new SchemaError(`${name} is neither an object nor true or false`);
}
