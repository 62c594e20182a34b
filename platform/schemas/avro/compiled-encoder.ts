// Generates a function that encodes the values of one schema. The function throws `misfit` for invalid values, and also for some unusual valid ones. These
// values are then encoded by encode.ts, which is slower but accepts every valid value.
import { SchemaError } from "../schema.ts";
import { misfit, type Write } from "./bytes-out.ts";
import { literal, SourceBuilder } from "./compiled-source.ts";
import { defaultBytes } from "./defaults.ts";
import type { Json } from "./json.ts";
import type { LogicalType } from "./logical-types.ts";
import { type Stored, toStored } from "./logical-values.ts";
import type { ArrayType, AvroType, EnumType, Field, MapType, RecordType, UnionType } from "./types.ts";
import { type Form, formOfValue, type UnionForm, unionForm } from "./value-forms.ts";

/** Generates the function that encodes values of this type. Returns null if the schema is too large, or if the program forbids generated code. */
export function compileEncoder(type: AvroType, isStored: boolean): Write | null {
  return SourceBuilder.compile<Write>(
    library,
    (builder) => `(t, v) => { ${new EncoderSource(builder, isStored).write(type, "v")} }`,
  );
}

const library = {
  bad: (): never => {
    throw misfit;
  },
  isObject: (value: unknown): boolean => formOfValue(value) === "object",
  /** The key that names a union's branch, as in `{ int: 5 }`. It is the object's only key. Null if the object has none or more than one. */
  tagOf(value: object): string | null {
    let tag: string | null = null;
    for (const name in value) {
      if (tag !== null) return null;
      tag = name;
    }
    return tag;
  },
  storedOf(logical: LogicalType, value: unknown, size: number): Stored {
    const stored = toStored(logical, value, size);
    if (stored === null) throw misfit;
    return typeof stored === "bigint" ? Number(stored) : stored;
  },
};

/** For each form of a value, the source code of an expression that tests whether `v` has this form. */
const tests: Readonly<Record<Form, string>> = {
  null: "v === null",
  boolean: 'typeof v === "boolean"',
  number: '(typeof v === "number" || typeof v === "bigint")',
  string: 'typeof v === "string"',
  bytes: "v instanceof Uint8Array",
  array: "Array.isArray(v)",
  date: "v instanceof Date",
  object: "isObject(v)",
};

class EncoderSource {
  readonly #builder: SourceBuilder;
  readonly #isStored: boolean;

  constructor(builder: SourceBuilder, isStored: boolean) {
    this.#builder = builder;
    this.#isStored = isStored;
  }

  /** The source code of a statement that writes the value of the expression `value` to `t`. */
  write(type: AvroType, value: string): string {
    if (type.kind !== "union" && type.logical !== null && !this.#isStored) {
      const size = type.kind === "fixed" ? type.size : 0;
      const stored = `storedOf(${this.#builder.constant(type.logical)}, ${value}, ${size})`;
      return type.kind === "fixed" ? `t.fixed(${stored}, ${size});` : `t.${type.kind}(${stored});`;
    }
    switch (type.kind) {
      case "null":
        return `if (${value} !== null) bad();`;
      case "fixed":
        return `t.fixed(${value}, ${type.size});`;
      case "array":
      case "map":
      case "record":
      case "enum":
      case "union":
        return `${this.#builder.function(type, "t, v", () => this.#body(type))}(t, ${value});`;
      default:
        return `t.${type.kind}(${value});`;
    }
  }

  #body(type: ArrayType | MapType | RecordType | EnumType | UnionType): string {
    switch (type.kind) {
      case "array":
        return `if (!Array.isArray(v)) bad(); const n = v.length; if (n > 0) t.unsigned(n * 2);
          for (let i = 0; i < n; i++) { ${this.write(type.items, "v[i]")} } t.unsigned(0);`;
      case "map":
        return `if (!isObject(v)) bad(); const names = Object.keys(v), n = names.length; if (n > 0) t.unsigned(n * 2);
          for (let i = 0; i < n; i++) { t.string(names[i]); ${this.write(type.values, "v[names[i]]")} } t.unsigned(0);`;
      case "enum":
        return `const index = ${this.#builder.constant(new Map(type.symbols.map((symbol, index) => [symbol, index * 2])))}.get(v);
          if (index === undefined) bad(); t.unsigned(index);`;
      case "record":
        return this.#record(type);
      case "union":
        return this.#union(type, unionForm(type, this.#isStored));
    }
  }

  #record({ fields }: RecordType): string {
    // A list must be refused, but `typeof v` cannot tell it from a record. If some field has no default, the simple test with `typeof` is still enough: a list
    // does not have this field, so the code that writes the field refuses the list. If every field has a default, only `isObject` refuses it.
    const isChecked = fields.every((field) => field.defaultValue !== undefined);
    const test = isChecked ? "!isObject(v)" : 'typeof v !== "object" || v === null';
    return `if (${test}) bad(); t.enter(); ${fields.map((field) => this.#field(field)).join(" ")} t.depth--;`;
  }

  #field({ name, type, defaultValue }: Field): string {
    const member = `v[${literal(name)}]`;
    if (defaultValue === undefined) return this.write(type, member);
    const bytes = smallDefault(type, defaultValue);
    const missing = bytes === null ? "bad()" : `t.encoded(${this.#builder.constant(bytes)})`;
    return `{ const x = ${member}; if (x === undefined) ${missing}; else { ${this.write(type, "x")} } }`;
  }

  #union({ branches }: UnionType, { forms, tags }: UnionForm): string {
    const writes = branches.map((branch, index) => {
      const value = tags[index] === null ? "v" : `v[${literal(tags[index]!)}]`;
      return `t.unsigned(${index * 2}); ${this.write(branch, value)}`;
    });
    const nullIndex = forms.indexOf("null");
    // If a union has null and one other branch, a value that is not null can only belong to that branch, whose own checks are enough.
    if (branches.length === 2 && nullIndex >= 0)
      return `if (v === null) { ${writes[nullIndex]} } else { ${writes[1 - nullIndex]} }`;
    const hasTags = tags.some((tag) => tag !== null);
    const chain = writes.map((write, index) => {
      const tag = tags[index]!;
      return `if (${tag === null ? tests[forms[index]!] : `tag === ${literal(tag)}`}) { ${write} return; }`;
    });
    return `${hasTags ? "const tag = isObject(v) ? tagOf(v) : null;" : ""} ${chain.join(" ")} bad();`;
  }
}

/**
 * The encoded default of a field, which is written if a value lacks the field. Null for lists and objects, which are rarely left out, and for a default that
 * does not fit the field's type. If the result is null, encode.ts handles the values that lack the field. It refuses a default that does not fit.
 */
function smallDefault(type: AvroType, value: Json): Buffer | null {
  if (typeof value === "object" && value !== null) return null;
  try {
    return defaultBytes(type, value);
  } catch (error) {
    if (error instanceof SchemaError) return null;
    throw error;
  }
}
