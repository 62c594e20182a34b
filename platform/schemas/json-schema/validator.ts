// Compiles a schema into functions that check values. It does not generate code from text. So it works where that is forbidden, and compiling a large schema
// takes no longer than reading it. The target of a `$ref` is compiled once.
import { isJsonArray, isJsonObject, type Json, type JsonObject } from "@blumfeld/core/json";
import { arrayChecks } from "./check-arrays.ts";
import { combinationChecks, withUnevaluated } from "./check-combinations.ts";
import { objectChecks } from "./check-objects.ts";
import { type Check, Failure } from "./check-run.ts";
import { valueChecks } from "./check-values.ts";
import type { Draft } from "./keywords.ts";
import type { Pattern } from "./pattern.ts";
import { Patterns } from "./patterns.ts";
import type { Place, Resource, Resources } from "./resources.ts";

/** The draft that introduced a keyword. In schemas of older drafts, the keyword has no meaning. */
const firstDrafts: Readonly<Record<string, Draft>> = {
  const: 6,
  contains: 6,
  propertyNames: 6,
  if: 7,
  unevaluatedItems: 2019,
  unevaluatedProperties: 2019,
  dependentRequired: 2019,
  dependentSchemas: 2019,
  minContains: 2019,
  maxContains: 2019,
  prefixItems: 2020,
};

const fits: Check = () => null;
const refuses: Check = (value) => new Failure(value, "not be there");

/** A schema that is being compiled. */
export class Source {
  readonly schema: JsonObject;
  readonly draft: Draft;
  readonly #resource: Resource;
  readonly #compiler: Compiler;

  constructor(schema: JsonObject, resource: Resource, compiler: Compiler) {
    this.schema = schema;
    this.draft = resource.draft;
    this.#resource = resource;
    this.#compiler = compiler;
  }

  /** The keyword's value, unless the schema's draft does not have this keyword. */
  get(keyword: string): Json | undefined {
    return (firstDrafts[keyword] ?? 0) <= this.draft ? this.schema.get(keyword) : undefined;
  }

  check(schema: Json): Check {
    return this.#compiler.check(schema, this.#resource);
  }

  /** The function that checks values by the schema that this keyword contains. */
  checkOf(keyword: string): Check | undefined {
    const schema = this.get(keyword);
    return schema === undefined || isJsonArray(schema) ? undefined : this.check(schema);
  }

  checksOf(keyword: string): readonly Check[] | undefined {
    const schemas = this.get(keyword);
    return isJsonArray(schemas) ? schemas.map((schema) => this.check(schema)) : undefined;
  }

  members(keyword: string): readonly (readonly [name: string, schema: Json])[] {
    const members = this.get(keyword);
    return isJsonObject(members) ? [...members] : [];
  }

  /** The format that strings must have. Undefined if the schema names none, or if formats are not checked. */
  get format(): Json | undefined {
    return this.#compiler.areFormatsChecked ? this.get("format") : undefined;
  }

  pattern(source: string): Pattern {
    return this.#compiler.patterns.get(source);
  }
}

/** Compiles a schema into a function that checks values. Throws a `SchemaError` for patterns that cannot be matched, and for references that lead nowhere. */
export function compileSchema(resources: Resources, areFormatsChecked = false): Check {
  return new Compiler(resources, areFormatsChecked).compile();
}

class Compiler {
  readonly #resources: Resources;
  readonly #known = new Map<JsonObject, Check>();
  readonly areFormatsChecked: boolean;
  readonly patterns = new Patterns();
  /** The targets of references are compiled after the schema that contains the references, so that a long chain of references does not fill the stack. */
  readonly #waiting: (() => void)[] = [];

  constructor(resources: Resources, areFormatsChecked: boolean) {
    this.areFormatsChecked = areFormatsChecked;
    this.#resources = resources;
  }

  compile(): Check {
    const { root } = this.#resources;
    const check = this.check(root.root, root);
    for (let next = this.#waiting.pop(); next !== undefined; next = this.#waiting.pop()) next();
    return (value, run, seen) => {
      run.scope.push(root);
      return check(value, run, seen);
    };
  }

  check(schema: Json, outer: Resource): Check {
    return this.#checkPlace(this.#resources.placeOf(schema, outer), outer);
  }

  #checkPlace({ resource, schema }: Place, outer: Resource): Check {
    if (!isJsonObject(schema)) return schema === false ? refuses : fits;
    let check = this.#known.get(schema);
    if (check === undefined) {
      check = this.#compileObject(schema, resource);
      this.#known.set(schema, check);
    }
    return resource === outer ? check : entering(resource, check);
  }

  #compileObject(schema: JsonObject, resource: Resource): Check {
    const source = new Source(schema, resource, this);
    const checks: Check[] = [];
    const reference = schema.get("$ref");
    if (typeof reference === "string") {
      checks.push(this.#follow(this.#resources.resolve(reference, resource), resource));
      if (resource.draft <= 7) return checks[0]!;
    }
    const dynamic = this.#dynamicReference(schema, resource);
    if (dynamic !== null) checks.push(dynamic);
    checks.push(...valueChecks(source), ...objectChecks(source), ...arrayChecks(source), ...combinationChecks(source));
    return withUnevaluated(source, all(checks));
  }

  #follow(place: Place, from: Resource): Check {
    let target: Check = fits;
    this.#waiting.push(() => {
      target = this.#checkPlace(place, from);
    });
    return (value, run, seen) => run.apply(target, value, seen);
  }

  /**
   * Returns the check for `$dynamicRef` and `$recursiveRef`. They lead to the outermost schema that has the anchor, among the schemas that were applied on the
   * way to this one.
   */
  #dynamicReference(schema: JsonObject, resource: Resource): Check | null {
    const isRecursive = resource.draft === 2019 && schema.has("$recursiveRef");
    const reference = isRecursive ? "#" : resource.draft === 2020 ? schema.get("$dynamicRef") : undefined;
    if (typeof reference !== "string") return null;
    const place = this.#resources.resolve(reference, resource);
    const follow = this.#follow(place, resource);
    const name = reference.slice(reference.indexOf("#") + 1);
    const targetIn = ({ dynamicAnchors, root }: Resource): Json | undefined => {
      if (!isRecursive) return dynamicAnchors.get(name);
      return isJsonObject(root) && root.get("$recursiveAnchor") === true ? root : undefined;
    };
    if (targetIn(place.resource) !== place.schema) return follow;
    const follows = new Map<Resource, Check>();
    for (const offering of this.#resources.all()) {
      const target = targetIn(offering);
      if (target !== undefined) follows.set(offering, this.#follow({ schema: target, resource: offering }, resource));
    }
    return (value, run, seen) => {
      const outermost = run.scope.find((entered) => follows.has(entered));
      return (outermost === undefined ? follow : follows.get(outermost)!)(value, run, seen);
    };
  }
}

function entering(resource: Resource, check: Check): Check {
  return (value, run, seen) => {
    run.scope.push(resource);
    const failure = check(value, run, seen);
    run.scope.pop();
    return failure;
  };
}

function all(checks: readonly Check[]): Check {
  const [first, second] = checks;
  if (first === undefined) return fits;
  if (second === undefined) return first;
  return (value, run, seen) => {
    for (const check of checks) {
      const failure = check(value, run, seen);
      if (failure !== null) return failure;
    }
    return null;
  };
}
