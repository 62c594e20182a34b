// Reduces a value, as some reader found it, to a string that is equal for equal values. A day may be found as
// "2025-01-13" or as 20101 days, and a decimal as a number or as its scale and bytes. The code shares nothing with the
// connectors.

export type Kind =
  | "number"
  | "year"
  | "float32"
  | "float64"
  | "boolean"
  | "text"
  | "padded"
  | "json"
  | "bytes"
  | "bits"
  | "bitString"
  | "date"
  | "time"
  | "zonedTime"
  | "timestamp"
  | "interval"
  | "map"
  | "point"
  | "shape";

/** A number with all its digits. `unitNs` is set if the reader knows from the file that the number counts time. */
export class Numeral {
  readonly digits: string;
  readonly unitNs: bigint | undefined;
  constructor(digits: string, unitNs?: bigint) {
    this.digits = digits;
    this.unitNs = unitNs;
  }
}

export type Found = null | boolean | string | Numeral | Buffer | readonly Found[] | FoundFields;
export interface FoundFields {
  readonly [name: string]: Found;
}

/** What a reader has to know besides the value: how the source's manual says that it writes the column. */
export interface Convention {
  /** The name in the source record's schema, which gives the unit of a plain number. */
  readonly schemaName?: string | undefined;
  /** How bytes are written if they are found as a string. */
  readonly encoding?: BufferEncoding | undefined;
  /** Whether the source writes the column as bytes, as it does with the text of a type that it does not know. */
  readonly isBytes?: boolean;
  /** The scale of a decimal that is found as the Base64 of its unscaled value. */
  readonly scale?: string | undefined;
}

const secondNs = 1_000_000_000n;
const dayNs = 86_400n * secondNs;

export function meaningOf(found: Found, kind: Kind, isArray: boolean, convention: Convention = {}): string {
  if (found === null) return "NULL";
  if (!isArray) return readers[kind](found, convention) ?? `unreadable ${shown(found)}`;
  const elements = typeof found === "string" ? elementsOf(found) : found;
  if (!Array.isArray(elements)) return `unreadable ${shown(found)}`;
  return `[${elements.map((each: Found) => meaningOf(each, kind, Array.isArray(each), convention)).join(", ")}]`;
}

function shown(found: Found): string {
  if (Buffer.isBuffer(found)) return `x${found.toString("hex")}`;
  return found instanceof Numeral ? found.digits : JSON.stringify(found, (_, part) => part?.digits ?? part);
}

type Reader = (found: Found, convention: Convention) => string | undefined;

const readers: Readonly<Record<Kind, Reader>> = {
  number: numberOf,
  year(found, how) {
    const isYear =
      !(found instanceof Numeral && found.unitNs !== undefined) && /^(0|\d{4})$/.test(formatScalar(found) ?? "");
    const ns = isYear ? undefined : instantOf(found, how);
    return numberOf(ns === undefined ? found : new Date(Number(ns) / 1e6).toISOString().replace(/-01-01T.*/, ""), how);
  },
  float32: (found) => floatOf(found, Math.fround),
  float64: (found) => floatOf(found, Number),
  boolean: (found) =>
    ({ t: "1", true: "1", f: "0", false: "0" })[formatScalar(found)?.toLowerCase() ?? ""] ?? formatScalar(found),
  text(found, how) {
    const text = how.isBytes === true ? bytesOf(found, how)?.toString() : found;
    return typeof text === "string" ? JSON.stringify(text) : undefined;
  },
  padded: (found) => (typeof found === "string" ? JSON.stringify(found.trimEnd()) : undefined),
  json: (found) => (typeof found === "string" ? `'${found.replace(/("(?:\\.|[^"])*")|\s/g, "$1")}'` : undefined),
  bytes: (found, how) => bytesOf(found, how)?.toString("hex"),
  bits: (found, how) => bitsOf(found, how)?.replace(/^0+/, ""),
  bitString: bitsOf,
  date: instantOf,
  timestamp: instantOf,
  time: (found, how) => (countedNs(found, how) ?? clockNs(formatScalar(found) ?? ""))?.toString(),
  zonedTime(found, how) {
    const [, clock = "", zone = "Z"] = /^([\d:.]+)(Z|[+-].*)?$/.exec(formatScalar(found) ?? "") ?? [];
    return clock === "" ? undefined : `${countedNs(found, how) ?? clockNs(clock)} at ${zoneNs(zone)}`;
  },
  interval: intervalOf,
  map: mapOf,
  point(found) {
    if (Buffer.isBuffer(found)) return `${found.readDoubleLE(9)},${found.readDoubleLE(17)}`;
    const point = fieldsOf(found);
    const parts = point === undefined ? formatScalar(found)?.slice(1, -1).split(",") : [point.x!, point.y!];
    return parts?.map((part) => floatOf(part, Number)).join(",");
  },
  shape(found, how) {
    if (typeof found === "string" && found.startsWith("(")) return readers.shape(storedPoint(found), how);
    // MariaDB stores four bytes with the reference system, followed by the well-known binary form.
    const shape = fieldsOf(found);
    const stored = shape === undefined ? bytesOf(found, how) : undefined;
    const wkb = stored?.subarray(4) ?? bytesOf(shape?.wkb ?? null, {});
    const system = stored !== undefined && stored.length > 4 ? stored.readUInt32LE() : formatScalar(shape?.srid ?? "0");
    return wkb === undefined ? undefined : `${wkb.toString("hex")} in ${system}`;
  },
};

/** Converts PostgreSQL's text of a point to MariaDB's bytes. */
function storedPoint(text: string): Buffer {
  const coordinates = Float64Array.from(text.slice(1, -1).split(","), Number);
  return Buffer.concat([Buffer.from("000000000101000000", "hex"), Buffer.from(coordinates.buffer)]);
}

function formatScalar(found: Found): string | undefined {
  if (typeof found === "string") return found;
  // SQL shows Protobuf's Date and TimeOfDay as rows.
  const part = (name: string, width: number) => formatScalar(fieldsOf(found)?.[name] ?? "0")!.padStart(width, "0");
  if (fieldsOf(found)?.year !== undefined) return `${part("year", 4)}-${part("month", 2)}-${part("day", 2)}`;
  if (fieldsOf(found)?.hours !== undefined)
    return `${part("hours", 2)}:${part("minutes", 2)}:${part("seconds", 2)}.${part("nanos", 9)}`;
  if (found instanceof Numeral) return found.digits;
  return typeof found === "boolean" ? String(found) : undefined;
}

function fieldsOf(found: Found): FoundFields | undefined {
  if (typeof found === "string" && found.startsWith('{"'))
    return JSON.parse(found, (_, part) => (typeof part === "number" ? String(part) : part));
  const isPlain = typeof found === "object" && found !== null && Object.getPrototypeOf(found) === Object.prototype;
  return isPlain ? (found as FoundFields) : undefined;
}

function numberOf(found: Found, how: Convention): string | undefined {
  if (typeof found === "boolean") return found ? "1" : "0";
  const isEncoded = typeof found === "string" && how.scale !== undefined;
  const parts = isEncoded ? { value: found, scale: how.scale! } : fieldsOf(found);
  const unscaled = bytesOf(parts?.value ?? null, { ...how, encoding: "base64" });
  const text =
    unscaled === undefined
      ? formatScalar(found)?.replace(/[$,]/g, "")
      : `${BigInt.asIntN(8 * unscaled.length, BigInt(`0x0${unscaled.toString("hex")}`))}e${-Number(formatScalar(parts!.scale!))}`;
  const match = /^(-?)(\d+)\.?(\d*)(?:e([+-]?\d+))?$/i.exec(text ?? "");
  if (match === null) return notFinite(text);
  const [, sign, whole, fraction = "", power = "0"] = match;
  const digits = `${whole}${fraction}`.replace(/^0+/, "");
  const short = digits.replace(/0+$/, "");
  return short === "" ? "0" : `${sign}${short}e${Number(power) - fraction.length + digits.length - short.length}`;
}

function notFinite(text = ""): string | undefined {
  if (/^nan$/i.test(text)) return "NaN";
  if (/^(-|negative_)inf(inity)?$/i.test(text)) return "-Infinity";
  return /^(\+|positive_)?inf(inity)?$/i.test(text) ? "Infinity" : undefined;
}

function floatOf(found: Found, round: (value: number) => number): string | undefined {
  const text = formatScalar(found);
  return notFinite(text) ?? (/^-?\d/.test(text ?? "") ? String(round(Number(text))) : undefined);
}

function bytesOf(found: Found, { encoding }: Convention): Buffer | undefined {
  if (Buffer.isBuffer(found)) return found;
  if (typeof found !== "string") return undefined;
  return found.startsWith("\\x") ? Buffer.from(found.slice(2), "hex") : Buffer.from(found, encoding ?? "base64");
}

function bitsOf(found: Found, { schemaName }: Convention): string | undefined {
  const text = formatScalar(found) ?? "?";
  if (/^[01]*$/.test(text)) return text;
  if (/^(t|true|f|false)$/i.test(text)) return /^t/i.test(text) ? "1" : "0";
  const bytes = bytesOf(found, {});
  if (bytes === undefined) return undefined;
  const ordered = schemaName?.endsWith("Bits") ? Buffer.from(bytes).reverse() : bytes;
  return BigInt(`0x0${ordered.toString("hex")}`).toString(2);
}

function countedNs(found: Found, { schemaName = "" }: Convention): bigint | undefined {
  const digits = formatScalar(found) ?? "";
  if (!/^-?\d+$/.test(digits)) return undefined;
  const units = { Nano: 1n, Micro: 1000n, Date: dayNs, Time: 1_000_000n };
  const named = Object.entries(units).find(([word]) => schemaName.includes(`.${word}`))?.[1];
  const unit = (found instanceof Numeral ? found.unitNs : undefined) ?? named;
  // A count of days has 32 bits. Elasticsearch gets a day outside the years 0 to 9999 in milliseconds.
  if (unit === dayNs && Math.abs(Number(digits)) > 2 ** 31) return BigInt(digits) * 1_000_000n;
  return unit === undefined ? undefined : BigInt(digits) * unit;
}

function clockNs(text: string): bigint | undefined {
  const match = /^([+-]?)(\d+):(\d\d)(?::(\d\d))?(?:\.(\d+))?Z?$/.exec(text);
  if (match === null) return undefined;
  const [, sign, hours, minutes, seconds = "0", fraction = ""] = match;
  const whole = BigInt(Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
  return (sign === "-" ? -1n : 1n) * (whole * secondNs + BigInt(fraction.padEnd(9, "0")));
}

const zoneNs = (zone: string): bigint => clockNs(zone.includes(":") ? zone : `${zone}:00`) ?? 0n;

function instantOf(found: Found, how: Convention): string | undefined {
  const text = formatScalar(found) ?? "";
  const match = /^([+-]?\d{4,})-(\d\d)-(\d\d)(?:[ T]([\d:.]+))?(Z|[+-][\d:]+)?( BC)?$/.exec(text);
  if (match === null) return notFinite(text) ?? countedNs(found, how)?.toString();
  const [, year, month, day, clock = "0:00", zone = "Z", era] = match;
  if (month === "00" || day === "00") return `zero date ${year}-${month}-${day}`;
  const ms = new Date(0).setUTCFullYear(era ? 1 - Number(year) : Number(year), Number(month) - 1, Number(day));
  return Number.isNaN(ms) ? undefined : String(BigInt(ms) * 1_000_000n + clockNs(clock)! - zoneNs(zone));
}

/** Reads a count, PostgreSQL's form (`1 year 2 mons -3 days 04:05:06`), or that of ISO 8601. */
function intervalOf(found: Found, how: Convention): string | undefined {
  const text = formatScalar(found);
  if (text === undefined) return undefined;
  const [period = "", clock = ""] = text.startsWith("P") ? text.split("T") : [text];
  const count = (part: string, unit: string): number => Number(RegExp(`(-?[\\d.]+)${unit}`).exec(part)?.[1] ?? 0);
  const months = 12 * count(period, "(Y| year)") + count(period, "(M| mon)");
  const seconds = 3600 * count(clock, "H") + 60 * count(clock, "M") + count(clock, "S");
  const ns = countedNs(found, how) ?? clockNs(text.split(" ").at(-1)!) ?? BigInt(Math.round(seconds * 1e6)) * 1000n;
  return `${months} months ${count(period, "(D| day)")} days ${ns} ns`;
}

/** Reads an object, a list of entries, JSON, or the text of an hstore. */
function mapOf(found: Found): string | undefined {
  const asJson = (text: string): string =>
    text.startsWith("{") ? text : `{${text.replaceAll('"=>NULL', '":null').replaceAll('"=>"', '":"')}}`;
  const map: Found = typeof found === "string" ? JSON.parse(asJson(found)) : found;
  const entries = Array.isArray(map) ? map.map((entry) => Object.values(entry)) : Object.entries(fieldsOf(map) ?? {});
  return JSON.stringify(entries.sort());
}

/** Reads an array in the form of JSON or of PostgreSQL. */
function elementsOf(text: string): Found {
  const quoted = text.replace(/"(?:\\.|[^"])*"|[^{}[\],\s][^{}[\],]*|[{}]/g, (token) => {
    if (token === "{" || token === "}") return token === "{" ? "[" : "]";
    return token.startsWith('"') ? token : /^null$/i.test(token) ? "null" : JSON.stringify(token);
  });
  return quoted.startsWith("[") ? JSON.parse(quoted) : text;
}
