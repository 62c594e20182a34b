// What a converter with a Schema Registry needs to know about Avro, JSON Schema or Protobuf.
import type { Schema as ParsedSchema, SchemaFormat } from "@blumfeld/schemas";
import type { SchemaAndValue } from "../api/conversion.ts";
import { DataError } from "../data/data-error.ts";
import type { Schema } from "../data/schema.ts";
import type { ProjectionOptions } from "./projection.ts";

export type Encode = (value: unknown) => Uint8Array;

/** One way to write a Connect schema in a format. */
export interface SchemaForm {
  readonly text: string;
  /** The name of the record that the schema describes, if it has one. */
  readonly recordName: string | null;
  /** Whether maps and decimals are laid out as earlier releases registered them, and not as Confluent's converters do. */
  readonly isOlder: boolean;
}

export interface FormatMapping {
  readonly format: SchemaFormat;
  /** The forms of a schema for values with this demand, the best one first. A subject may accept only a later one. */
  formsOf(schema: Schema, demand: number): readonly SchemaForm[];
  /**
   * For a format whose usual schema cannot hold every value: returns the function that says how much more a value
   * demands of the schema, from 0 up. Null if no value of this schema demands more than `met`.
   */
  demandOf?(schema: Schema, met: number): ((value: unknown) => number) | null;
  /** Returns the function that encodes values of this Connect schema with one of its forms. */
  writer(schema: Schema, written: ParsedSchema, form: SchemaForm): Encode;
  /** Returns the function that encodes values of this Connect schema with a schema that somebody else has registered. */
  writerFor(schema: Schema, registered: ParsedSchema, fitting?: Pick<ProjectionOptions, "fillsNulls">): Encode;
  /** Returns the function that reads what follows the schema's id in a record. */
  reader(written: ParsedSchema): (payload: Buffer) => SchemaAndValue;
  /** The Connect schema that `reader` gives. `name` chooses among several types of one schema. */
  schemaOf(registered: ParsedSchema, name: string | undefined): Schema;
}

/** A format that is loaded when the first record needs it, because its libraries are large. */
export interface LazyFormat {
  readonly type: SchemaFormat["type"];
  load(): Promise<FormatMapping>;
}

/** Returns a form for each variant, without repeated texts. Only the first variant has to be able to hold the schema. */
export function distinctForms<Variant>(
  variants: readonly Variant[],
  formOf: (variant: Variant) => SchemaForm,
): SchemaForm[] {
  const forms: SchemaForm[] = [];
  for (const variant of variants) {
    try {
      const form = formOf(variant);
      if (!forms.some(({ text }) => text === form.text)) forms.push(form);
    } catch (error) {
      if (forms.length === 0 || !(error instanceof DataError)) throw error;
    }
  }
  return forms;
}
