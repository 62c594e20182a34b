// Finds the schema that a `$ref` means: a place in the same text, a schema with an `$id` or an anchor, a registered
// reference, or a meta-schema. Nothing is fetched from the network.
import { isJsonArray, isJsonObject, type Json, type JsonObject, parseJson } from "@blumfeld/core/json";
import { type ResolvedReference, SchemaError } from "../schema.ts";
import { type Draft, defaultDraft, draftOf, eachSubschema } from "./keywords.ts";
import { jsonSchemaLimits as limits } from "./limits.ts";
import { metaSchemaAt } from "./meta-schemas.ts";

/** The text of a schema, or a part of it that has its own `$id`. A URI without a fragment means one of these. */
export interface Resource {
  readonly uri: string;
  readonly root: Json;
  readonly draft: Draft;
  readonly anchors: Map<string, JsonObject>;
  readonly dynamicAnchors: Map<string, JsonObject>;
}

/** A schema, and the resource that the schema's own references are relative to. */
export interface Place {
  readonly schema: Json;
  readonly resource: Resource;
}

/** The base URI for schemas whose text has no address of its own. There is nothing at this address. */
const nowhere = "schema://text/";

export class Resources {
  readonly root: Resource;
  readonly #byUri = new Map<string, Resource>();
  readonly #byReference = new Map<string, Resource>();
  readonly #resourceOf = new Map<JsonObject, Resource>();
  #schemaCount = 0;

  constructor(
    root: Json,
    references: readonly (ResolvedReference & { readonly json: Json })[],
    draft: Draft = defaultDraft,
  ) {
    for (const { json, name } of references) {
      const resource = this.#addDocument(json, resolveUri(name, nowhere) ?? nowhere, draft);
      this.#byReference.set(name, resource);
      this.#byReference.set(withoutFragment(resolveUri(name, nowhere) ?? name), resource);
    }
    this.root = this.#addDocument(root, nowhere, draft);
  }

  /** The schema that a reference leads to, with its resource. `from`: the resource of the schema that contains the reference. */
  resolve(reference: string, from: Resource): Place {
    const hash = reference.indexOf("#");
    const address = hash < 0 ? reference : reference.slice(0, hash);
    const resource = address === "" ? from : this.#resourceAt(address, from);
    if (resource === undefined) throw unresolved(reference, address);
    const fragment = decodeFragment(hash < 0 ? "" : reference.slice(hash + 1));
    if (fragment === "") return { schema: resource.root, resource };
    if (fragment.startsWith("/")) return this.#follow(fragment, resource, reference);
    const schema = resource.anchors.get(fragment);
    if (schema === undefined) throw unresolved(reference);
    return { schema, resource };
  }

  all(): Iterable<Resource> {
    return new Set([...this.#byUri.values(), ...this.#byReference.values(), ...this.#resourceOf.values()]);
  }

  /**
   * Returns a schema with its resource. A resource is a whole schema document, or a part of a document that has an `$id` of its own. If the schema's resource
   * is not known, it is `outer`, the resource of the surrounding schema.
   */
  placeOf(schema: Json, outer: Resource): Place {
    return { schema, resource: (isJsonObject(schema) ? this.#resourceOf.get(schema) : undefined) ?? outer };
  }

  #resourceAt(address: string, from: Resource): Resource | undefined {
    const uri = resolveUri(address, from.uri);
    return (
      this.#byReference.get(address) ??
      (uri === undefined ? undefined : (this.#byUri.get(uri) ?? this.#byReference.get(uri))) ??
      this.#byUri.get(resolveUri(address, nowhere) ?? address) ??
      this.#metaSchema(uri ?? address)
    );
  }

  #metaSchema(uri: string): Resource | undefined {
    const text = metaSchemaAt(uri);
    return text === undefined ? undefined : this.#addDocument(parseJson(text), uri, defaultDraft);
  }

  #follow(pointer: string, start: Resource, reference: string): Place {
    let schema: Json | undefined = start.root;
    let resource = start;
    for (const step of pointer.slice(1).split("/")) {
      const name = step.replaceAll("~1", "/").replaceAll("~0", "~");
      if (isJsonArray(schema)) schema = /^(0|[1-9]\d*)$/.test(name) ? schema[Number(name)] : undefined;
      else schema = isJsonObject(schema) ? schema.get(name) : undefined;
      if (isJsonObject(schema)) resource = this.#resourceOf.get(schema) ?? resource;
    }
    if (typeof schema !== "boolean" && !isJsonObject(schema)) throw unresolved(reference);
    // Below a keyword that JSON Schema does not know, there may be any JSON. So objects there were not added as schemas when the text was read. A reference to
    // such an object shows that it is a schema, and it is added now.
    if (isJsonObject(schema) && !this.#resourceOf.has(schema)) this.#addSchema(schema, resource);
    return { schema, resource };
  }

  #addDocument(root: Json, uri: string, draft: Draft): Resource {
    const resource = newResource(root, uri, (isJsonObject(root) ? draftOf(root) : undefined) ?? draft);
    this.#byUri.set(uri, resource);
    if (!isJsonObject(root)) return resource;
    this.#addSchema(root, resource);
    return this.#resourceOf.get(root) ?? resource;
  }

  #addSchema(schema: JsonObject, outer: Resource): void {
    if (this.#resourceOf.has(schema)) return;
    if (++this.#schemaCount > limits.subschemaCountMax)
      throw new SchemaError(`the schema and its references hold more than ${limits.subschemaCountMax} schemas`);
    const resource = this.#identified(schema, outer);
    this.#resourceOf.set(schema, resource);
    addAnchor(resource.anchors, schema, "$anchor");
    addAnchor(resource.anchors, schema, "$dynamicAnchor");
    addAnchor(resource.dynamicAnchors, schema, "$dynamicAnchor");
    eachSubschema(schema, (subschema) => {
      if (isJsonObject(subschema)) this.#addSchema(subschema, resource);
    });
  }

  /** The resource that begins at this schema if it has an `$id`, or else the resource around it. */
  #identified(schema: JsonObject, outer: Resource): Resource {
    const draft = draftOf(schema) ?? outer.draft;
    const id = schema.get(draft === 4 ? "id" : "$id");
    // Up to draft 7, keywords beside a `$ref` are ignored.
    if (typeof id !== "string" || (draft <= 7 && schema.has("$ref"))) return outer;
    if (id.startsWith("#")) {
      if (draft <= 7) outer.anchors.set(id.slice(1), schema);
      return outer;
    }
    const uri = withoutFragment(resolveUri(id, outer.uri) ?? id);
    const resource = schema === outer.root ? { ...outer, uri } : newResource(schema, uri, draft);
    this.#byUri.set(uri, resource);
    return resource;
  }
}

const newResource = (root: Json, uri: string, draft: Draft): Resource => ({
  uri,
  root,
  draft,
  anchors: new Map(),
  dynamicAnchors: new Map(),
});

function addAnchor(anchors: Map<string, JsonObject>, schema: JsonObject, keyword: string): void {
  const name = schema.get(keyword);
  if (typeof name === "string") anchors.set(name, schema);
}

const withoutFragment = (uri: string): string => uri.split("#", 1)[0]!;

function resolveUri(uri: string, base: string): string | undefined {
  return URL.canParse(uri, base) ? new URL(uri, base).href : undefined;
}

function decodeFragment(fragment: string): string {
  try {
    return decodeURIComponent(fragment);
  } catch {
    return fragment;
  }
}

function unresolved(reference: string, missing: string | null = null): SchemaError {
  const isRemote = /^[a-z][a-z\d+.-]*:/i.test(reference);
  return new SchemaError(
    `$ref ${JSON.stringify(reference)} names nothing in this schema or its references${
      isRemote ? "; nothing is fetched from the network: register that schema and name it as a reference" : ""
    }`,
    "",
    missing,
  );
}
