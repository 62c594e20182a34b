// An Avro schema with the interface that all formats share.
import {
  type CompatibilityOptions,
  type Incompatibility,
  type ResolvedReference,
  type Schema,
  SchemaError,
  type SchemaFormat,
  type TaggedPart,
} from "../schema.ts";
import { finish, type Steps } from "../steps.ts";
import { canonicalForm, fingerprint } from "./canonical-form.ts";
import { checkTypes } from "./check.ts";
import { AvroCodec, type AvroCodecOptions } from "./codec.ts";
import { incompatibilities } from "./compatibility.ts";
import { type Json, parseJson } from "./json.ts";
import { normalForm } from "./normal-form.ts";
import { type Names, parseTypes } from "./parse.ts";
import { logicalChangesIn, planOf, type Step } from "./plan.ts";
import { taggedParts } from "./tags.ts";
import { writeSchema } from "./text.ts";
import { type AvroType, isNamed } from "./types.ts";

export const avroFormat: SchemaFormat = { type: "AVRO", parse: parseAvro };

export function parseAvro(
  text: string,
  references: readonly ResolvedReference[] = [],
  { isNew = true }: { readonly isNew?: boolean } = {},
): AvroSchema {
  let context: Context = { names: new Map(), referenced: [] };
  for (const reference of references) context = withReference(context, reference.text);
  const json = parseJson(text);
  return new AvroSchema(typesOf(json, context.names, isNew).root, context);
}

/**
 * `names`: the types that the schema may use because its references define them. `referenced`: the names of the types that the references define at their top
 * level. The schema's stored text has only these names, and not the definitions.
 */
interface Context {
  readonly names: Names;
  readonly referenced: readonly string[];
}

function withReference({ names, referenced }: Context, text: string): Context {
  const types = typesOf(parseJson(text), names, false);
  return { names: types.names, referenced: isNamed(types.root) ? [...referenced, types.root.name] : referenced };
}

function typesOf(json: Json, names: Names, isNew: boolean): { readonly root: AvroType; readonly names: Names } {
  const parsed = parseTypes(json, names, { areNamesChecked: isNew });
  checkTypes(parsed, { areDefaultsChecked: isNew });
  // If a reference already defines this type, its definition is used and not the one in this text, as in Avro's Java library.
  return isNamed(parsed.root) ? { root: parsed.names.get(parsed.root.name)!, names: parsed.names } : parsed;
}

export class AvroSchema implements Schema {
  readonly type = "AVRO";
  readonly text: string;
  readonly root: AvroType;
  readonly #context: Context;

  constructor(root: AvroType, context: Context) {
    this.root = root;
    this.#context = context;
    this.text = writeSchema(root, context.referenced);
  }

  normalizedText(): string {
    const { names, referenced } = this.#context;
    return writeSchema(typesOf(normalForm(this.root, referenced), names, false).root, referenced);
  }

  /** The schema's text in a certain format. The format `resolved` contains the types of references in full; any other returns the usual text. */
  textAs(format: string): string {
    return format === "resolved" ? writeSchema(this.root) : this.text;
  }

  /** Avro's parsing canonical form. */
  canonicalForm(): string {
    return canonicalForm(this.root);
  }

  /** The fingerprint of the canonical form: `crc64` as in Avro's single-object encoding, or `md5`. */
  fingerprint(algorithm: "crc64" | "md5"): Buffer {
    return fingerprint(this.canonicalForm(), algorithm);
  }

  incompatibilitiesWith(writer: Schema, options?: CompatibilityOptions): readonly Incompatibility[] {
    return finish(this.comparisonWith(writer, options));
  }

  comparisonWith(writer: Schema, options?: CompatibilityOptions): Steps<readonly Incompatibility[]> {
    return incompatibilities(this.root, avroRoot(writer), options);
  }

  warningsAbout(writer: Schema): readonly string[] {
    if (![this, writer].some((one) => one.textAs("resolved").includes('"logicalType"'))) return [];
    let plan: Step;
    try {
      plan = planOf(avroRoot(writer), this.root, false);
    } catch (error) {
      if (error instanceof SchemaError) return [`older data cannot be read: ${error.message}`];
      throw error;
    }
    return logicalChangesIn(plan).map(({ convert, path, read, written }) => {
      const ours = convert === null ? "refuse such values" : "convert the values that fit, and refuse the others";
      return `${path === "" ? "the value" : path} is written as ${written} and read as ${read}. Blumfeld's readers ${ours}; other Avro readers may change them without an error`;
    });
  }

  fieldNames(): readonly string[] {
    return this.root.kind === "record" ? this.root.fields.map(({ name }) => name) : [];
  }

  taggedParts(): readonly TaggedPart[] {
    return taggedParts(this.root);
  }

  codec(options: AvroCodecOptions = {}): AvroCodec {
    return new AvroCodec(this.root, options.writer === undefined ? this.root : avroRoot(options.writer), options);
  }
}

function avroRoot(schema: Schema): AvroType {
  if (schema instanceof AvroSchema) return schema.root;
  throw new TypeError(`an AVRO schema is expected, not one of type ${schema.type}`);
}
