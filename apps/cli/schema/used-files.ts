// Finds the files that schema files use: Protobuf's imports, Avro's named types and JSON Schema's `$ref`s. The parsers
// say which name they miss, and the file for it is looked for near the file that uses it.
import { existsSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { groupBy, sideBySide } from "@blumfeld/core/base";
import { RegistryCallError, type RegistryClient } from "@blumfeld/registry/client";
import { type ResolvedReference, SchemaError, schemaFormats } from "@blumfeld/schemas";
import { CliFailure } from "@blumfeld/terminal/failure";
import { readSchemaFile, type SchemaFile, schemaPathsIn } from "./schema-file.ts";

export interface LinkedFile extends SchemaFile {
  /** The files that this one uses itself, each with the name that the schema has for it. */
  readonly uses: readonly { readonly name: string; readonly file: LinkedFile }[];
  /** Everything that the schema needs to be parsed. */
  resolved(): Promise<readonly ResolvedReference[]>;
}

/** Returns the files and those that they use, each after all that it uses. */
export async function withUsedFiles(files: readonly SchemaFile[], registry: RegistryClient): Promise<LinkedFile[]> {
  const linker = new Linker(files, registry);
  for (const file of files) await linker.link(file, []);
  return [...linker.linked.values()];
}

/**
 * The stage of each file of `withUsedFiles`, from 0 on. A file comes after those that it uses or refers to, and after an
 * earlier one of its subject. The files of one stage do not depend on each other.
 */
export function stagesOf(files: readonly LinkedFile[]): Map<LinkedFile, number> {
  const stages = new Map<LinkedFile, number>();
  const bySubject = new Map<string, number>();
  for (const file of files) {
    const needed = [file, ...file.references, ...file.uses.map((use) => use.file)];
    const stage = 1 + Math.max(...needed.map(({ subject }) => bySubject.get(subject) ?? -1));
    stages.set(file, stage);
    bySubject.set(file.subject, stage);
  }
  return stages;
}

/** A check takes several calls, which cost the registry little. */
const filesAtOnceMax = 100;

/** Calls for the files of one stage side by side. Returns the results in the order of `files`. */
export async function forEachFile<Result>(
  files: readonly LinkedFile[],
  call: (file: LinkedFile) => Promise<Result>,
): Promise<Result[]> {
  const stages = stagesOf(files);
  const results = new Map<LinkedFile, Result>();
  for (const stage of groupBy(files, (file) => stages.get(file)).values())
    await sideBySide(stage, async (file) => results.set(file, await call(file)), { countMax: filesAtOnceMax });
  return files.map((file) => results.get(file)!);
}

class Linker {
  /** By absolute path, in the order of use. */
  readonly linked = new Map<string, LinkedFile>();
  readonly #given: readonly SchemaFile[];
  readonly #registry: RegistryClient;
  readonly #read: Map<string, SchemaFile>;

  constructor(given: readonly SchemaFile[], registry: RegistryClient) {
    this.#given = given;
    this.#registry = registry;
    this.#read = new Map(given.map((file) => [resolve(file.path), file]));
  }

  async link(file: SchemaFile, users: readonly SchemaFile[]): Promise<LinkedFile> {
    const known = this.linked.get(resolve(file.path));
    if (known !== undefined) return known;
    const chain = [...users, file];
    if (users.includes(file))
      throw new CliFailure(
        `these files use each other in a circle: ${chain
          .slice(users.indexOf(file))
          .map(({ path }) => path)
          .join(" → ")}`,
        "a registry cannot store that; put their types into one file",
      );
    const uses: { name: string; file: LinkedFile }[] = [];
    const linked = { ...file, uses, resolved: () => this.#resolved(linked, chain) };
    // References that are written down name versions in the registry. A file may be about to become such a version.
    for (const { subject } of file.references) {
      const other = this.#given.find((one) => one.subject === subject && !chain.includes(one));
      if (other !== undefined) await this.link(other, chain);
    }
    for (let name = await missingIn(linked); name !== null; name = await missingIn(linked)) {
      const used = uses.some((use) => use.name === name) ? undefined : this.#find(file, name);
      if (used === undefined) break;
      uses.push({ name, file: await this.link(used, chain) });
    }
    this.linked.set(resolve(file.path), linked);
    return linked;
  }

  async #resolved(file: LinkedFile, chain: readonly SchemaFile[]): Promise<readonly ResolvedReference[]> {
    const byName = new Map<string, ResolvedReference>();
    const add = (reference: ResolvedReference): void => {
      if (file.references.length === 0 && (byName.get(reference.name)?.text ?? reference.text) !== reference.text)
        throw new CliFailure(
          `${file.path} uses two different files under the name ${reference.name}`,
          "a registry knows them only by that name; rename one",
        );
      byName.set(reference.name, reference);
    };
    let { uses } = file;
    try {
      for (const reference of await this.#registry.resolve(file.references)) add(reference);
    } catch (error) {
      // Without the registry, the files that `blum schema pull` has written for these subjects stand in.
      const others = file.references.map(({ subject }) => this.#given.find((one) => one.subject === subject));
      if (!(error instanceof RegistryCallError) || error.status !== 0 || others.includes(undefined)) throw error;
      const linked = await Promise.all(others.map((other) => this.link(other!, chain)));
      uses = linked.map((other, index) => ({ name: file.references[index]!.name, file: other }));
    }
    for (const { file: used, name } of uses) {
      for (const reference of await used.resolved()) add(reference);
      add({ name, subject: used.subject, version: -1, text: used.text });
    }
    return [...byName.values()];
  }

  #find(user: SchemaFile, name: string): SchemaFile | undefined {
    if (user.type !== "AVRO") {
      // An import is relative to the root of a project, which may be any folder above the file.
      const folders = [dirname(user.path)];
      while (user.type === "PROTOBUF" && resolve(folders.at(-1)!) !== resolve(folders.at(-1)!, ".."))
        folders.push(join(folders.at(-1)!, ".."));
      const path = folders.map((folder) => join(folder, name)).find((one) => existsSync(one) && statSync(one).isFile());
      if (path !== undefined || user.type === "PROTOBUF") return path === undefined ? path : this.#fileAt(path);
    }
    const near = schemaPathsIn(dirname(user.path)).map((path) => this.#fileAt(path));
    const others = [...new Set([...this.#given, ...near])].filter((one) => one !== user && one.type === user.type);
    const defining = (isInner: boolean) => others.filter((one) => namesIn(one, isInner).includes(name));
    const [first, second] = defining(false);
    if (first !== undefined && second !== undefined)
      throw new CliFailure(`${user.path} uses ${name}, which both ${first.path} and ${second.path} define`, "keep one");
    return first ?? defining(true)[0];
  }

  #fileAt(path: string): SchemaFile {
    const file = this.#read.get(resolve(path)) ?? readSchemaFile(path);
    this.#read.set(resolve(path), file);
    return file;
  }
}

/** A name that the schema uses and that none of its references has. Other mistakes are reported by whoever needs it. */
async function missingIn(file: LinkedFile): Promise<string | null> {
  if (file.references.length > 0) return null;
  // A `$ref` is relative to its own file, so the names that other files use must not satisfy it.
  const references =
    file.type === "JSON"
      ? file.uses.map(({ file: { subject, text }, name }) => ({ name, subject, version: -1, text }))
      : await file.resolved();
  try {
    schemaFormats[file.type].parse(file.text, references, { isNew: file.type === "JSON" });
    return null;
  } catch (error) {
    if (error instanceof SchemaError) return error.missing;
    throw error;
  }
}

/** The names that a file defines: its `$id`, or its Avro types. `isInner`: also the types inside other types. */
function namesIn({ text, type }: SchemaFile, isInner: boolean): readonly string[] {
  const names: string[] = [];
  const visit = (json: unknown, outer: string): void => {
    if (Array.isArray(json)) for (const branch of json) visit(branch, outer);
    if (typeof json !== "object" || json === null) return;
    const { $id, fields, id, items, name, namespace = outer, values } = json as Record<string, unknown>;
    if (type === "JSON") return void names.push(String($id ?? id).replace(/#$/, ""));
    const full = typeof name !== "string" ? null : name.includes(".") || !namespace ? name : `${namespace}.${name}`;
    if (full !== null) names.push(full);
    const inner = Array.isArray(fields) ? fields.map((field) => field?.type) : [items, values];
    if (isInner) visit(inner, full?.slice(0, Math.max(0, full.lastIndexOf("."))) ?? outer);
  };
  try {
    visit(JSON.parse(text), "");
  } catch (error) {
    // A file that is not JSON defines nothing.
    if (!(error instanceof SyntaxError)) throw error;
  }
  return names;
}
