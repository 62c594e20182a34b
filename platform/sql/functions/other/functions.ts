// Functions that fit no other group: IP addresses, URLs, PRINTF, ELT, TYPEOF and structured types.

import { SqlError } from "../../errors.ts";
import type { ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import { ddlTypeText } from "../../syntax/type-text.ts";
import {
  bigintType,
  commonType,
  type Field,
  isBinary,
  isCharacter,
  isInteger,
  orNull,
  type SqlType,
  stringType,
  typeText,
} from "../../types/index.ts";
import type { Value, Whole } from "../../values/value.ts";
import { type Call, type FunctionDefinition, misfit, type SimpleFunction, simpleFunction } from "../base/definition.ts";
import { anyOrNull, bigintOrNull, integerOrNull, takes, text, textOrNull } from "../base/parameters.ts";
import { loosely } from "../base/strict.ts";
import { converted } from "../cast/convert.ts";
import { formatted } from "./java-format.ts";

const define = (name: string, declared: Omit<SimpleFunction, "group">): FunctionDefinition =>
  simpleFunction(name, { ...declared, group: "other" });

/**
 * The number of an IPv4 address such as `10.0.0.1`. If it has fewer than four parts, zeros stand before the last one: `10.1` is `10.0.0.1`. Null:
 * it is no address.
 */
function addressNumber(address: string): number | null {
  const parts = address.split(".");
  if (parts.length > 4 || !parts.every((part) => /^\d{1,10}$/.test(part))) return null;
  const numbers = parts.map(Number);
  const last = numbers.pop()!;
  if ([...numbers, last].some((number) => number > 255)) return null;
  return numbers.reduce((sum, number, index) => sum + number * 256 ** (3 - index), last);
}

function addressText(value: Whole): string | null {
  if (value < 0 || value > 0xffff_ffff) return null;
  return [24, 16, 8, 0].map((shift) => (Number(value) / 2 ** shift) & 255).join(".");
}

const urlForm = /^([a-zA-Z][\w+.-]*):(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;
/** The protocols that Java's class URL knows. It refuses URLs with others. */
const protocols: ReadonlySet<string> = new Set(["http", "https", "ftp", "file", "jar", "mailto", "jrt"]);

function urlPart(url: string, part: string, key?: string): string | null {
  const found = urlForm.exec(url.trim());
  if (found === null || !protocols.has(found[1]!.toLowerCase())) return null;
  const [, protocol, authority, path = "", query, reference] = found;
  if (key !== undefined) return part === "QUERY" && query !== undefined ? parameterOf(query, key) : null;
  const at = (authority ?? "").lastIndexOf("@");
  switch (part) {
    case "HOST":
      return (authority ?? "").slice(at + 1).replace(/:\d*$/, "");
    case "PATH":
      return path;
    case "QUERY":
      return query ?? null;
    case "REF":
      return reference ?? null;
    case "PROTOCOL":
      return protocol!.toLowerCase();
    case "FILE":
      return query === undefined ? path : `${path}?${query}`;
    case "AUTHORITY":
      return authority ?? null;
    case "USERINFO":
      return at < 0 ? null : authority!.slice(0, at);
    default:
      return null;
  }
}

function parameterOf(query: string, key: string): string | null {
  const found = query.split("&").find((pair) => pair.startsWith(`${key}=`));
  return found === undefined ? null : found.slice(key.length + 1);
}

const eltForms = ["ELT(index, value, …)"];
const eltFunction: ScalarFunction = {
  name: "ELT",
  isDeterministic: true,
  compile: (args) =>
    loosely(
      (index: Whole | null, ...values: Value[]) => (index === null ? null : (values[Number(index) - 1] ?? null)),
      args,
    ),
};

function elementOf(call: Call): TypedExpression {
  const [index, ...values] = call.args;
  const types = values.map((value) => value.type);
  const isAlike = types.every(isCharacter) || types.every(isBinary);
  if (index === undefined || values.length === 0 || !isInteger(index.type) || !isAlike) throw misfit(call, eltForms);
  if (index.kind === "literal" && index.value !== null && (index.value as Whole) < 0)
    throw new SqlError("validate", `ELT counts from 1, so ${index.value} is not a valid index`, call.at);
  const type = orNull(commonType(types)!);
  return {
    kind: "call",
    fn: eltFunction,
    args: [index, ...values.map((value) => converted(value, type))],
    type,
    at: call.at,
  };
}

const objectFunction: ScalarFunction = {
  name: "OBJECT_OF",
  isDeterministic: true,
  compile: (args) => loosely((...values: Value[]) => values, args),
};

/** The fields of a structured type, from arguments in pairs: `'a', 1, 'b', 2`. The names must be constants. */
function membersOf(args: readonly TypedExpression[], call: Call, form: string): ReadonlyMap<string, TypedExpression> {
  const members = new Map<string, TypedExpression>();
  if (args.length % 2 === 1) throw misfit(call, [form]);
  for (let index = 0; index < args.length; index += 2) {
    const name = args[index]!;
    if (name.kind !== "literal" || typeof name.value !== "string") throw misfit(call, [form]);
    if (members.has(name.value)) throw new SqlError("validate", `the field ${name.value} is given twice`, call.at);
    members.set(name.value, args[index + 1]!);
  }
  return members;
}

const structured = (className: string, members: ReadonlyMap<string, TypedExpression>): SqlType => ({
  kind: "STRUCTURED",
  className,
  fields: Array.from(members, ([name, { type }]): Field => ({ name, type })),
  nullable: true,
});

function objectOf(call: Call): TypedExpression {
  const form = "OBJECT_OF('class', 'field', value, …)";
  const [className, ...rest] = call.args;
  if (className?.kind !== "literal" || typeof className.value !== "string") throw misfit(call, [form]);
  const members = membersOf(rest, call, form);
  return {
    kind: "call",
    fn: objectFunction,
    args: [...members.values()],
    type: structured(className.value, members),
    at: call.at,
  };
}

function updated(call: Call): TypedExpression {
  const form = "OBJECT_UPDATE(object, 'field', value, …)";
  const [object, ...rest] = call.args;
  const type = object?.type;
  if (type?.kind !== "STRUCTURED" || rest.length === 0) throw misfit(call, [form]);
  const members = membersOf(rest, call, form);
  for (const name of members.keys())
    if (!type.fields.some((field) => field.name === name))
      throw new SqlError(
        "validate",
        `${type.className} has no field ${name}; it has ${type.fields.map((field) => field.name).join(", ")}`,
        call.at,
      );
  const places = type.fields.map((field) => [...members.keys()].indexOf(field.name));
  const fn: ScalarFunction = {
    name: "OBJECT_UPDATE",
    isDeterministic: true,
    compile: (args) =>
      loosely(
        (old: readonly Value[] | null, ...values: Value[]) =>
          old === null ? null : old.map((value, index) => (places[index]! < 0 ? value : values[places[index]!]!)),
        args,
      ),
  };
  const fields = type.fields.map((field) => ({ ...field, type: members.get(field.name)?.type ?? field.type }));
  return { kind: "call", fn, args: [object!, ...members.values()], type: { ...type, fields }, at: call.at };
}

export const otherFunctions: readonly FunctionDefinition[] = [
  define("INET_ATON", {
    forms: ["INET_ATON(text)"],
    about: "An IPv4 address as a number.",
    takes: [takes([textOrNull])],
    gives: bigintType,
    nullable: "always",
    make: () => addressNumber,
  }),
  define("INET_NTOA", {
    forms: ["INET_NTOA(number)"],
    about: "A number as an IPv4 address.",
    takes: [takes([integerOrNull]), takes([bigintOrNull])],
    gives: stringType,
    nullable: "always",
    make: () => addressText,
  }),
  define("PARSE_URL", {
    forms: ["PARSE_URL(url, part[, parameter])"],
    about:
      "A part of a URL: HOST, PATH, QUERY, REF, PROTOCOL, FILE, AUTHORITY or USERINFO; or one parameter of its QUERY.",
    takes: [takes([text, text, text], 1)],
    gives: stringType,
    nullable: "always",
    make: () => urlPart,
  }),
  define("PRINTF", {
    forms: ["PRINTF(format, value, …)"],
    about: "The values as a string, with a format of Java such as `%5d %s`. Null if they do not fit it.",
    takes: [takes([textOrNull]), { parameters: [textOrNull, anyOrNull], isVarying: true }],
    gives: stringType,
    nullable: "always",
    takesNulls: true,
    make:
      (types) =>
      (format: string | null, ...values: Value[]) =>
        format === null ? null : formatted(format, values, types.slice(1)),
  }),
  define("TYPEOF", {
    forms: ["TYPEOF(value)"],
    about: "The type of the value, as a string.",
    takes: [takes([anyOrNull, { text: "TRUE or FALSE", accepts: (type) => type.kind === "BOOLEAN" }], 1)],
    gives(_types, [, isForced], call) {
      if (isForced !== undefined && isForced.kind !== "literal") throw misfit(call, ["TYPEOF(value)"]);
      return stringType;
    },
    nullable: "always",
    takesNulls: true,
    make:
      ([type]) =>
      (_value: Value, isForced?: boolean) =>
        isForced === true ? ddlTypeText(type!) : typeText(type!),
  }),
  {
    names: ["ELT"],
    group: "text",
    forms: eltForms,
    about: "One of the strings, or of the byte strings. The first one has the index 1.",
    call: elementOf,
  },
  {
    names: ["CURRENT_DATABASE"],
    group: "other",
    forms: ["CURRENT_DATABASE()"],
    about: "The name of the database that the session uses.",
    // In the queries of a session, the session itself computes CURRENT_DATABASE(). This function is only called for expressions outside of a session, which
    // have no current database.
    call({ at }) {
      throw new SqlError("validate", "CURRENT_DATABASE() is known in the queries of a session only", at);
    },
  },
  {
    names: ["OBJECT_OF"],
    group: "other",
    forms: ["OBJECT_OF('class', 'field', value, …)"],
    about: "A value of a structured type, with its fields.",
    call: objectOf,
  },
  {
    names: ["OBJECT_UPDATE"],
    group: "other",
    forms: ["OBJECT_UPDATE(object, 'field', value, …)"],
    about: "The object with other values in some of its fields.",
    call: updated,
  },
];
