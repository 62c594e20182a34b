// Checks of objects: their properties, the number of properties, and what is required of an object that has a certain property (`dependentRequired` and
// `dependentSchemas`).
import { isJsonArray, isJsonObject, type Json } from "@blumfeld/core/json";
import { type Check, Failure, type Run, type Seen } from "./check-run.ts";
import { countOf, isObject } from "./check-values.ts";
import type { Pattern } from "./pattern.ts";
import type { Source } from "./validator.ts";
import { plainValue } from "./values.ts";

type Members = Record<string, unknown>;
type ObjectCheck = (object: Members, run: Run, seen: Seen | null) => Failure | null;

export function objectChecks(source: Source): Check[] {
  const checks = [
    defaultsOf(source),
    requiredCheck(source.get("required")),
    propertiesCheck(source),
    countCheck(source),
    namesCheck(source),
    ...dependencyChecks(source),
  ].filter((check) => check !== null);
  return checks.map((check) => (value, run, seen) => (isObject(value) ? check(value, run, seen) : null));
}

/** Whether every object inherits a property with this name, such as `constructor`. */
const isInherited = (name: string): boolean => name in Object.prototype;

const has = (object: Members, name: string): boolean =>
  isInherited(name) ? Object.hasOwn(object, name) : object[name] !== undefined;

function requiredCheck(given: Json | undefined): ObjectCheck | null {
  const names = isJsonArray(given) ? given.filter((name) => typeof name === "string") : [];
  if (names.length === 0) return null;
  return (object) => {
    for (const name of names) if (!has(object, name)) return new Failure(undefined, "be there").inside(name);
    return null;
  };
}

/** Gives absent properties the defaults of the reader's schema. They may be absent because an older writer did not know them. */
function defaultsOf(source: Source): ObjectCheck | null {
  const defaults = source.members("properties").flatMap(([name, schema]) => {
    const value = isJsonObject(schema) ? schema.get("default") : undefined;
    return value === undefined ? [] : [[name, value] as const];
  });
  if (defaults.length === 0) return null;
  return (object, run) => {
    if (run.fillsDefaults)
      for (const [name, value] of defaults)
        if (!has(object, name))
          Object.defineProperty(object, name, {
            value: plainValue(value),
            configurable: true,
            enumerable: true,
            writable: true,
          });
    return null;
  };
}

function propertiesCheck(source: Source): ObjectCheck | null {
  const named = source.members("properties").map(([name, schema]) => [name, source.check(schema)] as const);
  const patterned = source
    .members("patternProperties")
    .map(([pattern, schema]) => [source.pattern(pattern), source.check(schema)] as const);
  const additional = source.checkOf("additionalProperties");
  if (patterned.length === 0 && additional === undefined)
    return named.length === 0 ? null : (object, run, seen) => checkNamed(named, object, run, seen);
  const names = new Set(named.map(([name]) => name));
  return (object, run, seen) =>
    checkNamed(named, object, run, seen) ?? checkOthers(names, patterned, additional, object, run, seen);
}

function checkNamed(
  properties: readonly (readonly [name: string, check: Check])[],
  object: Members,
  run: Run,
  seen: Seen | null,
): Failure | null {
  for (const [name, check] of properties) {
    if (!has(object, name)) continue;
    const failure = run.inside(check, object[name]);
    if (failure !== null) return failure.inside(name);
    seen?.properties.add(name);
  }
  return null;
}

function checkOthers(
  names: ReadonlySet<string>,
  patterned: readonly (readonly [Pattern, Check])[],
  additional: Check | undefined,
  object: Members,
  run: Run,
  seen: Seen | null,
): Failure | null {
  for (const name of Object.keys(object)) {
    let isKnown = names.has(name);
    for (const [pattern, check] of patterned) {
      if (!pattern.test(name)) continue;
      isKnown = true;
      const failure = run.inside(check, object[name]);
      if (failure !== null) return failure.inside(name);
    }
    if (!isKnown && additional !== undefined) {
      const failure = run.inside(additional, object[name]);
      if (failure !== null) return failure.inside(name);
    }
    if (isKnown || additional !== undefined) seen?.properties.add(name);
  }
  return null;
}

function countCheck(source: Source): ObjectCheck | null {
  const maximum = countOf(source, "maxProperties") ?? Number.POSITIVE_INFINITY;
  const minimum = countOf(source, "minProperties") ?? 0;
  if (maximum === Number.POSITIVE_INFINITY && minimum === 0) return null;
  return (object) => {
    const count = Object.keys(object).length;
    if (count > maximum) return new Failure(object, `have at most ${maximum} properties, not ${count}`);
    return count < minimum ? new Failure(object, `have at least ${minimum} properties, not ${count}`) : null;
  };
}

function namesCheck(source: Source): ObjectCheck | null {
  const check = source.checkOf("propertyNames");
  if (check === undefined) return null;
  return (object, run) => {
    for (const name of Object.keys(object)) {
      const failure = check(name, run, null);
      if (failure !== null) return new Failure(name, `${failure.wanted}, as a name of a property`);
    }
    return null;
  };
}

function dependencyChecks(source: Source): ObjectCheck[] {
  const members = ["dependencies", "dependentRequired", "dependentSchemas"].flatMap((keyword) =>
    source.members(keyword),
  );
  return members.map(([name, dependency]) => {
    if (isJsonArray(dependency)) {
      const check = requiredCheck(dependency);
      return (object, run, seen) => (check !== null && has(object, name) ? check(object, run, seen) : null);
    }
    const check = source.check(dependency);
    return (object, run, seen) => (has(object, name) ? run.apply(check, object, seen) : null);
  });
}
