// Gives message types the functions that encode and decode them. These are generated for each type, or are the slower general ones where code may not be
// generated.
import { assert } from "@blumfeld/core/base";
import type { Registry } from "../base/bufbuild.ts";
import { protobufLimits } from "../base/limits.ts";
import { convertMessage } from "./convert.ts";
import { decodeSource } from "./generate-decode.ts";
import { encodeSource } from "./generate-encode.ts";
import { interpretDecode, interpretEncode } from "./interpret.ts";
import { keyOf, keysOf } from "./keys.ts";
import { type Decode, type Encode, Plans, type TypePlan } from "./plan.ts";
import { cursor, readBytes, readVarint } from "./read.ts";
import { readString, readText } from "./read-text.ts";
import { merge, missing, nameOf, readEntry, short, skip, tooDeep, tooMuch } from "./support.ts";
import { specialType } from "./well-known.ts";
import { closeLength, writeInt32 } from "./write.ts";

/** The names of an enum's numbers below this limit are also kept in a list, in which a name is found faster by its number. */
const namesLengthMax = 256;

export function plansOf(registry: Registry, isGenerated: boolean): Plans {
  return new Plans((plan) => complete(plan, registry, isGenerated));
}

/**
 * The messages that were already converted to the usual form, which is the one that `decode` returns. They should never need another conversion. If one does,
 * this module has a bug that would make it convert the message forever, so an error is thrown.
 */
const converted = new WeakSet<object>();

function complete(plan: TypePlan, registry: Registry, isGenerated: boolean): void {
  const special = specialType(plan.desc);
  const convert = (_: TypePlan, value: unknown, buffer: Buffer, position: number, depth: number): number => {
    assert(!converted.has(value as object), `A converted ${plan.desc.typeName} does not have the usual form.`);
    const usual = convertMessage(plan, value, registry);
    converted.add(usual);
    return encode(usual, buffer, position, depth);
  };
  let encode: Encode = (value, buffer, position, depth) => {
    encode = isGenerated
      ? generate<Encode>(plan, encodeSource(plan), ["v", "b", "p", "d"], { convert })
      : interpretEncode(plan, convert);
    plan.encode =
      special === undefined
        ? encode
        : (value, buffer, position, depth) => encode(special.toMessage(value), buffer, position, depth);
    return encode(value, buffer, position, depth);
  };
  let decode: Decode = (buffer, position, end, depth, group) => {
    decode = isGenerated
      ? generate<Decode>(plan, decodeSource(plan), ["b", "q", "end", "d", "g"], {})
      : interpretDecode(plan);
    plan.decode = special === undefined ? decode : (...at) => special.fromMessage(decode(...at) as never);
    return decode(buffer, position, end, depth, group);
  };
  plan.encode =
    special === undefined ? (...at) => encode(...at) : (value, ...at) => encode(special.toMessage(value), ...at);
  plan.decode =
    special === undefined ? (...at) => decode(...at) : (...at) => special.fromMessage(decode(...at) as never);
  if (special !== undefined) plan.merge = special.merge;
}

const library = {
  cursor,
  readVarint,
  readBytes,
  readString,
  readText,
  readEntry,
  nameOf,
  skip,
  short,
  missing,
  merge,
  tooDeep,
  tooMuch,
  writeInt32,
  closeLength,
  keysOf,
  keyOf,
  depthMax: protobufLimits.valueDepthMax,
  getPrototypeOf: Object.getPrototypeOf,
  objects: Object.prototype,
  noBytes: new Uint8Array(),
};

function generate<Made>(plan: TypePlan, source: string, parameters: readonly string[], more: object): Made {
  const names: Record<string, unknown> = { ...library, ...more, plan };
  for (const [index, field] of plan.fields.entries()) {
    names[`F${index}`] = field;
    names[`T${index}`] = field.message;
    names[`W${index}`] = field.scalar?.write;
    names[`R${index}`] = field.scalar?.read;
    names[`K${index}`] = field.key?.write;
    if (field.enum === undefined) continue;
    names[`E${index}`] = field.enum.numbers;
    names[`E${index}names`] = field.enum.names;
    names[`E${index}zero`] = field.enum.names.get(0);
    const length = Math.min(Math.max(...field.enum.names.keys(), -1) + 1, namesLengthMax);
    names[`N${index}`] = Array.from({ length: Math.max(length, 0) }, (_, number) => nameOf(field, number));
  }
  const used = Object.entries(names).filter(
    ([name, value]) => value !== undefined && new RegExp(`\\b${name}\\b`).test(source),
  );
  const body = `"use strict"; return function (${parameters.join(", ")}) {\n${source}\n};`;
  return new Function(...used.map(([name]) => name), body)(...used.map(([, value]) => value)) as Made;
}
