// The names of records and fields in Avro. Avro takes only letters, digits and underscores, and Connect takes any name. The S3 connectors change the names that
// Avro does not take, and keep the field's own name in an attribute. The converter for schema registries changes names only with
// `scrub.invalid.names`, in the way of Confluent's converter.
import type { Schema } from "../data/schema.ts";
import { scrubbed } from "./protobuf-names.ts";

/** Whether names that Avro does not take are changed. `scrub`: as Confluent's converter does it. */
export type NameChange = boolean | "scrub";

/** If a field's name had to be changed for Avro, this attribute of the Avro field contains the original name. */
export const fieldNameAttribute = "connect.field.name";

/** A field of the struct for a union has this parameter if it is to be written as a branch. It holds the branch's tag, or "". */
export const unionTagParameter = "avro.union.tag";

export function avroName(name: string, change: NameChange): string {
  if (change === "scrub") return /^[A-Za-z_]\w*$/.test(name) ? name : scrubbed(name);
  const plain = name.replace(/[^A-Za-z0-9_]/g, "_");
  return /^[A-Za-z_]/.test(plain) ? plain : `_${plain}`;
}

/** The names that the fields of a struct have in Avro, in order. Names that would become the same are told apart by a number. */
export function avroFieldNames({ fields = [] }: Schema, changesNames: NameChange): string[] {
  if (!changesNames) return fields.map(({ name }) => name);
  const used = new Set<string>();
  return fields.map(({ name }) => {
    const wanted = avroName(name, changesNames);
    let chosen = wanted;
    for (let count = 2; used.has(chosen); count++) chosen = `${wanted}_${count}`;
    used.add(chosen);
    return chosen;
  });
}
