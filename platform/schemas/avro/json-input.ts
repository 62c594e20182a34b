// Converts JSON to a value for `codec({ logicalTypes: false })`. It accepts Avro's JSON encoding (see json-values.ts),
// and plain JSON wherever that cannot be mistaken for it: a union's value without the object that names its branch,
// a time as an ISO 8601 string, a decimal as a number. It refuses what would be dropped or changed, such as a field
// that the record does not have.
import { setMember } from "@blumfeld/core/json";
import { ValueError } from "../schema.ts";
import { pathText } from "./decode.ts";
import { unknownField } from "./encode.ts";
import { isJsonArray, isJsonObject, type Json, type JsonObject, parseJson, writeJson } from "./json.ts";
import { isStackOverflow } from "./limits.ts";
import type { DecimalType } from "./logical-types.ts";
import { fromStored, toStored, unscaledOf } from "./logical-values.ts";
import { type AvroType, branchName, type RecordType, type UnionType } from "./types.ts";
import { unionForm } from "./value-forms.ts";

/** Such as 12.50, .500, 1,234.5, 1 234,50 or 1.0E7, also between blanks. */
const numberInText = /^ *[-+]?[.,]?\d+([.,' ]\d+){0,20}(E[-+]?\d+)? *$/i;

/** `text`: what `json` was parsed from. A decimal takes its digits from there, because a double has only about 15. */
export function valueFromJson(type: AvroType, json: Json, text = ""): unknown {
  try {
    return new JsonInput(text).value(type, json);
  } catch (error) {
    if (isStackOverflow(error)) throw new ValueError("the value is nested too deeply for this program's stack");
    throw error;
  }
}

type Typed<Kind> = Extract<AvroType, { kind: Kind }>;
type SingleType = Exclude<AvroType, UnionType>;

/** A way to read a union's value: as this JSON, of the branch with this index. */
type Choice = readonly [index: number, json: Json];
type Outcome = { readonly value: unknown } | ValueError;

class JsonInput {
  readonly #text: string;
  readonly #path: (string | number)[] = [];
  /** The outcomes of unions with several choices. Nested unions would otherwise be tried in exponentially many ways. */
  #outcomes: Map<Json, Map<UnionType, Outcome>> | null = null;
  /** How the numbers with a fraction were written. Null for a number that was written with different digits. */
  #literals: Map<number, string | null> | null = null;

  constructor(text: string) {
    this.#text = text;
  }

  value(type: AvroType, json: Json): unknown {
    switch (type.kind) {
      case "null":
        return json === null ? null : this.#misfit(type, json);
      case "boolean":
        return typeof json === "boolean" ? json : this.#misfit(type, json);
      case "int":
      case "long":
        return this.#integer(type, json);
      case "float":
      case "double":
        return this.#float(type, json);
      case "string":
        if (typeof json !== "string") return this.#misfit(type, json);
        return /\p{Cs}/u.test(json) ? this.#refuse("has an unpaired surrogate, which UTF-8 cannot store") : json;
      case "enum":
        return type.symbols.includes(json as string) ? json : this.#misfit(type, json);
      case "bytes":
      case "fixed":
        return this.#bytes(type, json);
      case "array":
        if (!isJsonArray(json)) return this.#misfit(type, json);
        return json.map((item, index) => this.#inside(index, type.items, item));
      case "union":
        return this.#union(type, json);
      default:
        return isJsonObject(json) ? this.#object(type, json) : this.#misfit(type, json);
    }
  }

  #integer(type: SingleType, json: Json): unknown {
    let whole = typeof json === "number" && Number.isSafeInteger(json) ? BigInt(json) : json;
    if (typeof json === "string" && type.logical !== null) {
      whole = toStored(type.logical, json, 0) as bigint | null;
      if (whole === null) this.#refuse(`is ${shown(json)}, not a number or a ${type.logical.name} in ISO 8601`);
    }
    if (typeof whole !== "bigint" || BigInt.asIntN(type.kind === "int" ? 32 : 64, whole) !== whole)
      return this.#misfit(type, json);
    return Number.isSafeInteger(Number(whole)) ? Number(whole) : whole;
  }

  #float(type: SingleType, json: Json): unknown {
    // JSON has no numbers for NaN and infinity, so they are strings.
    if (typeof json === "string" && /^(NaN|-?Infinity)$/.test(json)) return Number(json);
    if (typeof json !== "bigint" && typeof json !== "number") return this.#misfit(type, json);
    const number = type.kind === "float" ? Math.fround(Number(json)) : Number(json);
    return Number.isFinite(number) ? number : this.#refuse(`is beyond the range of a ${type.kind}`);
  }

  #bytes(type: SingleType, json: Json): unknown {
    const { logical } = type;
    const size = type.kind === "fixed" ? type.size : 0;
    if (logical?.name === "decimal" && (typeof json === "bigint" || typeof json === "number"))
      return this.#decimal(logical, typeof json === "bigint" ? String(json) : this.#digitsOf(json), size);
    if (typeof json !== "string") return this.#misfit(type, json);
    if (/[\u0100-\uffff]/.test(json))
      this.#refuse("has a character above U+00FF, but each character stands for a byte");
    const bytes = Buffer.from(json, "latin1");
    const hasSize = type.kind !== "fixed" || bytes.length === size;
    if (logical?.name === "decimal" && numberInText.test(json)) {
      const unscaled = hasSize ? unscaledOf(bytes) : null;
      const isValid = unscaled !== null && String(unscaled).replace("-", "").length <= logical.precision;
      // The bytes of only a few values in a million spell a number of this length with a point or a comma.
      const isSpelledOut = json.length >= 4 && /[.,]/.test(json);
      if (!isValid || isSpelledOut) {
        const meaning = isValid ? `the bytes of the decimal ${fromStored(logical, bytes)}` : "a decimal's bytes";
        this.#refuse(`is the string ${shown(json)}, which stands for ${meaning}; send a number without quotes`);
      }
    }
    return hasSize ? bytes : (logical?.name === "uuid" && toStored(logical, json, size)) || this.#misfit(type, json);
  }

  #decimal(logical: DecimalType, digits: string, size: number): unknown {
    const { precision, scale } = logical;
    return (
      toStored(logical, digits, size) ??
      this.#refuse(`is ${digits.slice(0, 100)}, not a decimal of ${precision} digits, ${scale} of them after the point`)
    );
  }

  #digitsOf(number: number): string {
    if (this.#literals === null) {
      const literals = new Map<number, string | null>();
      const note = (literal: string): void => {
        const digits = plainDigits(literal);
        const known = literals.get(Number(literal));
        literals.set(Number(literal), known === undefined || known === digits ? digits : null);
      };
      if (this.#text !== "") parseJson(this.#text, note);
      this.#literals = literals;
    }
    const digits = this.#literals.get(number);
    if (digits === null)
      this.#refuse(`differs from another number near ${number} only beyond 15 digits; send its bytes`);
    return digits ?? plainDigits(String(number));
  }

  #object(type: Typed<"map" | "record">, json: JsonObject): unknown {
    const result: Record<string, unknown> = {};
    for (const [name, member] of json) {
      const inner = type.kind === "map" ? type.values : fieldTypes(type).get(name);
      if (inner === undefined) throw unknownField(type as RecordType, [...this.#path, name]);
      setMember(result, name, this.#inside(name, inner, member));
    }
    if (type.kind === "record" && json.size < type.fields.length) {
      const missing = type.fields.find(({ defaultValue, name }) => defaultValue === undefined && !json.has(name));
      if (missing !== undefined) {
        this.#path.push(missing.name);
        this.#refuse("is missing, and has no default");
      }
    }
    return result;
  }

  #union(type: UnionType, json: Json): unknown {
    if (json === null && type.branches.some(({ kind }) => kind === "null")) return null;
    const choices = choicesOf(type, json);
    if (choices.length === 0)
      this.#refuse(`is ${shown(json)}, which fits none of the types ${type.branches.map(branchName).join(", ")}`);
    if (choices.length === 1) return this.#branch(type, choices[0]!);
    this.#outcomes ??= new Map();
    const outcomes = this.#outcomes.get(json) ?? new Map<UnionType, Outcome>();
    if (typeof json === "object") this.#outcomes.set(json, outcomes);
    const outcome = outcomes.get(type) ?? this.#choose(type, json, choices);
    outcomes.set(type, outcome);
    if (outcome instanceof ValueError) throw outcome;
    return outcome.value;
  }

  /** Takes the first choice that fits. Among records, the one with the fewest defaults wins, and a tie is refused. */
  #choose(type: UnionType, json: Json, choices: readonly Choice[]): Outcome {
    const outcomes: Outcome[] = [];
    const records: { readonly outcome: Outcome; readonly type: RecordType }[] = [];
    for (const choice of choices) {
      const branch = type.branches[choice[0]]!;
      const isPlainRecord = branch.kind === "record" && choice[1] === json;
      if (!isPlainRecord && records.length > 0) break;
      const outcome = this.#tried(type, choice);
      if (outcome instanceof ValueError) outcomes.push(outcome);
      else if (isPlainRecord) records.push({ outcome, type: branch });
      else return outcome;
    }
    const [best, next] = records.sort((one, other) => one.type.fields.length - other.type.fields.length);
    if (best === undefined) return outcomes[0]!;
    if (next?.type.fields.length !== best.type.fields.length) return best.outcome;
    return this.#error(`fits both ${best.type.name} and ${next.type.name}; name one, as in {"${best.type.name}":{…}}`);
  }

  #tried(type: UnionType, choice: Choice): Outcome {
    const { length } = this.#path;
    try {
      return { value: this.#branch(type, choice) };
    } catch (error) {
      if (error instanceof ValueError) return error;
      throw error;
    } finally {
      this.#path.length = length;
    }
  }

  #branch(type: UnionType, [index, json]: Choice): unknown {
    const value = this.value(type.branches[index]!, json);
    const tag = unionForm(type, true).tags[index]!;
    return tag === null ? value : { [tag]: value };
  }

  #inside(part: string | number, type: AvroType, json: Json): unknown {
    this.#path.push(part);
    const value = this.value(type, json);
    this.#path.pop();
    return value;
  }

  #misfit(type: SingleType, json: Json): never {
    this.#refuse(`is ${shown(json)}, not ${wantedBy(type)}`);
  }

  #error(complaint: string): ValueError {
    const path = pathText(this.#path);
    return new ValueError(`${path === "" ? "the value" : path} ${complaint}`, path);
  }

  #refuse(complaint: string): never {
    throw this.#error(complaint);
  }
}

const shown = (json: Json): string => writeJson(json).slice(0, 100);

const wantedKinds: Readonly<Record<string, string>> = {
  null: "null",
  boolean: "true or false",
  int: "an integer from -2147483648 to 2147483647",
  long: "an integer of 64 bits",
  float: "a number",
  double: "a number",
  bytes: "a string with one character for each byte",
  string: "a string",
  array: "an array",
  map: "an object",
};

function wantedBy(type: SingleType): string {
  if (type.kind === "enum")
    return `one of ${type.symbols.slice(0, 20).join(", ")}${type.symbols.length > 20 ? ", …" : ""}`;
  if (type.kind === "fixed") return `a string of ${type.size} characters, one for each byte`;
  return wantedKinds[type.kind] ?? `an object for ${branchName(type)}`;
}

/** The ways to read a union's value, the preferred one first. Avro's own encoding comes before all plain ones. */
function choicesOf({ branches }: UnionType, json: Json): readonly Choice[] {
  const choices: Choice[] = [];
  if (isJsonObject(json) && json.size === 1) {
    const [[name, inner]] = json as unknown as [[string, Json]];
    const index = branches.findIndex((branch) => branchName(branch) === name);
    if (index >= 0) choices.push([index, inner]);
  }
  const isNamed = choices.length > 0;
  for (const kind of plainKinds(json))
    for (const [index, branch] of branches.entries())
      if (branch.kind === kind && takesPlain(branch as SingleType, json, isNamed)) choices.push([index, json]);
  return choices;
}

const kindsByType: Readonly<Record<string, readonly AvroType["kind"][]>> = {
  boolean: ["boolean"],
  bigint: ["int", "long", "bytes", "fixed", "double", "float"],
  number: ["bytes", "fixed", "double", "float", "int", "long"],
  string: ["enum", "string", "int", "long", "fixed", "bytes", "double", "float"],
  object: ["record", "map"],
};

/** The types that may hold this JSON, those that keep it best first. */
const plainKinds = (json: Json): readonly AvroType["kind"][] =>
  json === null ? [] : isJsonArray(json) ? ["array"] : kindsByType[typeof json]!;

function takesPlain(type: SingleType, json: Json, isNamed: boolean): boolean {
  switch (type.kind) {
    case "record":
      return !isNamed || fieldTypes(type).has([...(json as JsonObject).keys()][0]!);
    case "map":
      // A mistake inside a named branch must not turn the whole value into a map with one entry.
      return !isNamed;
    case "bytes":
    case "fixed":
      return typeof json === "string" || type.logical?.name === "decimal";
    case "int":
    case "long":
      return typeof json !== "string" || type.logical !== null;
    default:
      return true;
  }
}

const knownFields = new WeakMap<RecordType, ReadonlyMap<string, AvroType>>();

function fieldTypes(record: RecordType): ReadonlyMap<string, AvroType> {
  let types = knownFields.get(record);
  if (types === undefined) {
    types = new Map(record.fields.map(({ name, type }) => [name, type]));
    knownFields.set(record, types);
  }
  return types;
}

/** Writes a JSON number without its exponent and without zeros at the end of its fraction. */
function plainDigits(literal: string): string {
  const [, sign, whole, fraction = "", exponent = "0"] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(literal) ?? [];
  if (whole === undefined || Math.abs(Number(exponent)) > 1000) return literal;
  const point = whole.length + Number(exponent);
  const digits = "0".repeat(Math.max(0, 1 - point)) + (whole + fraction).padEnd(point, "0");
  const at = Math.max(1, point);
  return `${sign}${digits.slice(0, at)}.${digits.slice(at)}`.replace(/\.?0*$/, "");
}
