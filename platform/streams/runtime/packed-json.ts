// JSON that also has the values that plain JSON would change: bytes are {"$bytes": "…"}, 64-bit integers
// {"$bigint": "…"}, and so on. If an object of the program has one property whose name begins with "$", its name gets
// another "$", so that the object is not taken for one of these.
import { Encoded } from "../task/stored-bytes.ts";

const fromBase64 = (text: string): Buffer => Buffer.from(text, "base64");

const readers: ReadonlyMap<string, (part: never) => unknown> = new Map<string, (part: never) => unknown>([
  ["$bytes", fromBase64],
  ["$bigint", (text: string) => BigInt(text)],
  ["$number", (text: string) => Number(text)],
  ["$date", (time: number) => new Date(time)],
  ["$set", (items: unknown[]) => new Set(items)],
  ["$map", (entries: [unknown, unknown][]) => new Map(entries)],
  ["$key", (text: string) => new Encoded("key", fromBase64(text))],
  ["$value", (text: string) => new Encoded("value", fromBase64(text))],
]);

export function toPackedJson(value: unknown): string {
  return JSON.stringify(pack(value));
}

export function fromPackedJson(text: string): unknown {
  return JSON.parse(text, (_property, value: unknown) => {
    if (typeof value !== "object" || value === null || Object.keys(value).length !== 1) return value;
    const [name, part] = Object.entries(value)[0]!;
    const read = readers.get(name);
    if (read !== undefined) return read(part as never);
    return name.startsWith("$$") ? { [name.slice(1)]: part } : value;
  });
}

/** Runs before `JSON.stringify`. A replacer would come too late, because a Buffer or a Date is converted by its `toJSON` first. */
function pack(value: unknown): unknown {
  if (typeof value === "bigint") return { $bigint: String(value) };
  if (Object.is(value, -0)) return { $number: "-0" };
  if (typeof value === "number" && !Number.isFinite(value)) return { $number: String(value) };
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Encoded) return { [`$${value.part}`]: value.bytes.toString("base64") };
  if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString("base64") };
  if (value instanceof Date) return { $date: pack(value.getTime()) };
  if (value instanceof Set) return { $set: pack([...value]) };
  if (value instanceof Map) return { $map: pack([...value]) };
  if (Array.isArray(value)) return value.map(pack);
  if ("toJSON" in value) return value;
  const parts = Object.entries(value).filter(([, part]) => part !== undefined);
  const isMistakable = parts.length === 1 && parts[0]![0].startsWith("$");
  return Object.fromEntries(parts.map(([name, part]) => [isMistakable ? `$${name}` : name, pack(part)]));
}
