// Finds out which names differ because of the reader's aliases, and which unions are the same in the writer's and the reader's schema.
import { canonicalForm } from "./canonical-form.ts";
import { type AvroType, branchName, innerTypes, isNamed, type RecordType, simpleName } from "./types.ts";

/** The reader's aliases. Each is a name that the writer uses for one of the reader's types or fields. */
export class Renaming {
  static readonly none = new Renaming();
  readonly #types = new Map<string, string>();
  readonly #fields = new Map<string, Map<string, string>>();

  constructor(writer?: AvroType, reader?: AvroType) {
    // If the two schemas are the same, nothing was renamed. Then the aliases must be ignored, because an alias may be the name of another field.
    if (writer === undefined || reader === undefined || writer === reader) return;
    if (canonicalForm(writer) === canonicalForm(reader)) return;
    const seen = new Set<AvroType>();
    const waiting = [reader];
    for (let type = waiting.pop(); type !== undefined; type = waiting.pop()) {
      if (seen.has(type)) continue;
      seen.add(type);
      if (isNamed(type)) for (const alias of type.aliases) this.#types.set(alias, type.name);
      if (type.kind === "record") this.#addFields(type);
      waiting.push(...innerTypes(type));
    }
  }

  #addFields({ name, fields }: RecordType): void {
    const names = new Map(fields.flatMap((field) => field.aliases.map((alias) => [alias, field.name] as const)));
    if (names.size > 0) this.#fields.set(name, names);
  }

  /** Returns the name that the reader's schema has for a type of the writer's schema. The writer may use one of the reader's aliases. */
  nameOf(type: AvroType): string {
    const name = branchName(type);
    return this.#types.get(name) ?? name;
  }

  fieldOf(record: RecordType, field: string): string {
    return this.#fields.get(this.nameOf(record))?.get(field) ?? field;
  }
}

/** Finds out whether two unions have the same types in the same order. If so, each branch is read as the branch at the same position. */
export class SameUnions {
  readonly #renaming: Renaming;
  /** Pairs of types that were found to be the same, or are still being compared. */
  readonly #known = new Map<AvroType, Set<AvroType>>();

  constructor(renaming: Renaming) {
    this.#renaming = renaming;
  }

  same(writer: AvroType, reader: AvroType): boolean {
    if (writer === reader) return true;
    const seen: (readonly [AvroType, AvroType])[] = [];
    const waiting: (readonly [AvroType, AvroType])[] = [[writer, reader]];
    for (let pair = waiting.pop(); pair !== undefined; pair = waiting.pop()) {
      const [written, read] = pair;
      const others = this.#known.get(written) ?? new Set<AvroType>();
      if (others.has(read)) continue;
      // A type may contain itself. So the two types count as equal while the types inside them are compared. If any of those differ, this is undone.
      this.#known.set(written, others.add(read));
      seen.push(pair);
      if (!this.#agree(written, read)) {
        for (const [one, other] of seen) this.#known.get(one)!.delete(other);
        return false;
      }
      const inner = innerTypes(read);
      innerTypes(written).forEach((type, index) => {
        waiting.push([type, inner[index]!]);
      });
    }
    return true;
  }

  #agree(writer: AvroType, reader: AvroType): boolean {
    if (writer.kind !== reader.kind) return false;
    if (isNamed(writer) && simpleName(this.#renaming.nameOf(writer)) !== simpleName(branchName(reader))) return false;
    if (writer.kind === "fixed") return writer.size === (reader as typeof writer).size;
    if (writer.kind === "enum") return writer.symbols.join() === (reader as typeof writer).symbols.join();
    if (writer.kind !== "record") return innerTypes(writer).length === innerTypes(reader).length;
    const { fields } = reader as RecordType;
    return (
      writer.fields.length === fields.length &&
      writer.fields.every((field, index) => this.#renaming.fieldOf(writer, field.name) === fields[index]!.name)
    );
  }
}
