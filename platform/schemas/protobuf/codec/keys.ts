// Converts the keys of Protobuf's maps, which JavaScript's objects keep as text.
import { ValueError } from "../../schema.ts";
import { ScalarType } from "../base/bufbuild.ts";
import type { FieldPlan } from "./plan.ts";

/**
 * The keys in the order in which Google's Python library writes them when it is asked for deterministic bytes. Numbers are in descending order. Texts are in
 * ascending order, but a text comes after longer ones that begin with it. So equal records have equal bytes, which matters for keys of a compacted topic.
 */
export function keysOf(map: object, { key }: FieldPlan): string[] {
  const keys = Object.keys(map);
  if (keys.length < 2) return keys;
  if (key!.type === ScalarType.STRING) return keys.sort(compareTexts);
  if (key!.type === ScalarType.BOOL) return keys.sort((a, b) => (a < b ? 1 : -1));
  return keys.sort((a, b) => (unsigned(a) < unsigned(b) ? 1 : -1));
}

/** Compares the keys' UTF-8 bytes. JavaScript's own order of texts differs for characters above U+FFFF. */
function compareTexts(a: string, b: string): number {
  if (a.startsWith(b)) return -1;
  return b.startsWith(a) ? 1 : Buffer.compare(Buffer.from(a), Buffer.from(b));
}

function unsigned(key: string): bigint {
  return /^-?\d{1,20}$/.test(key) ? BigInt.asUintN(64, BigInt(key)) : 0n;
}

/**
 * In JavaScript, a Protobuf map is an object. Converts the name of one of its properties to the key in the Protobuf map, which may be a number or a boolean.
 */
export function keyOf(name: string, { key }: FieldPlan): string | number | bigint | boolean {
  const { type, zero } = key!;
  if (type === ScalarType.STRING) return name;
  if (type === ScalarType.BOOL && (name === "true" || name === "false")) return name === "true";
  if (type !== ScalarType.BOOL && /^-?\d{1,20}$/.test(name))
    return typeof zero === "bigint" ? BigInt(name) : Number(name);
  throw new ValueError(
    `${JSON.stringify(name)} is not a valid ${ScalarType[type]!.toLowerCase()}, as the keys of the map are.`,
  );
}

/** Sets a property of any name. An assignment to `__proto__` would change the object's prototype. */
export function setKey(map: Record<string, unknown>, key: string, value: unknown): void {
  if (key === "__proto__")
    Object.defineProperty(map, key, { value, enumerable: true, configurable: true, writable: true });
  else map[key] = value;
}
