// The names that the files of a schema declare, and the search for what a name means at a certain place.

import {
  FeatureSet_VisibilityFeature_DefaultSymbolVisibility as Default,
  type DescFile,
  type DescriptorProto,
  Edition,
  type EnumDescriptorProto,
  type FileDescriptorProto,
  SymbolVisibility,
} from "../base/bufbuild.ts";
import { protobufLimits } from "../base/limits.ts";
import { joinName } from "./build.ts";
import { Sources } from "./sources.ts";

export type SymbolKind =
  "package" | "message" | "enum" | "value" | "field" | "oneof" | "extension" | "service" | "method";

export interface Found {
  readonly kind: SymbolKind;
  /** The full name of what was found, including the package, without a dot before it. */
  readonly name: string;
  /** For a value of an enum: the full name of the enum. */
  readonly owner?: string | undefined;
  /** If the name is hidden from other files: the name of the only file that may use it. */
  readonly onlyIn?: string | undefined;
}

interface Declared extends Omit<Found, "name"> {
  readonly file: string;
}

const containers: ReadonlySet<SymbolKind> = new Set<SymbolKind>(["package", "message", "enum", "service"]);

export class Symbols {
  readonly #declared = new Map<string, Declared>();
  /** For each package, the files that belong to it. */
  readonly #packages = new Map<string, Set<string>>();
  /** The names that built-in files declare, such as those of Google's well-known types, by file. Every registry has these files, and they never change. */
  readonly #builtIn = new Map<string, Symbols>();

  addBuiltIn(file: DescFile): void {
    const { proto } = file;
    let symbols = builtInSymbols.get(file);
    if (symbols === undefined) {
      symbols = new Symbols();
      symbols.addFile(proto, new Sources());
      builtInSymbols.set(file, symbols);
    }
    this.#builtIn.set(proto.name, symbols);
  }

  addFile(file: FileDescriptorProto, sources: Sources): void {
    const add = (name: string, kind: SymbolKind, part: object, more: Pick<Found, "owner" | "onlyIn"> = {}): void =>
      this.#add(name, { ...more, kind, file: file.name }, part, sources);
    const parts = file.package === "" ? [] : file.package.split(".");
    for (let i = 1; i <= parts.length; i++) this.#addPackage(parts.slice(0, i).join("."), file.name, sources);
    const isLocal = localRule(file);
    const visibility = (type: DescriptorProto | EnumDescriptorProto, isNested: boolean): Pick<Found, "onlyIn"> =>
      isLocal(type.visibility, isNested) ? { onlyIn: file.name } : {};
    const addEnum = (one: EnumDescriptorProto, scope: string, isNested: boolean): void => {
      const owner = joinName(scope, one.name);
      add(owner, "enum", one, visibility(one, isNested));
      // The names of an enum's values belong to the scope around the enum, not to the enum itself.
      for (const value of one.value) add(joinName(scope, value.name), "value", value, { owner });
    };
    const addMessage = (message: DescriptorProto, outer: string, isNested: boolean): void => {
      const scope = joinName(outer, message.name);
      add(scope, "message", message, visibility(message, isNested));
      for (const field of message.field) add(joinName(scope, field.name), "field", field);
      for (const oneof of message.oneofDecl) add(joinName(scope, oneof.name), "oneof", oneof);
      for (const type of message.nestedType) addMessage(type, scope, true);
      for (const one of message.enumType) addEnum(one, scope, true);
      for (const extension of message.extension) add(joinName(scope, extension.name), "extension", extension);
    };
    for (const message of file.messageType) addMessage(message, file.package, false);
    for (const one of file.enumType) addEnum(one, file.package, false);
    for (const extension of file.extension) add(joinName(file.package, extension.name), "extension", extension);
    for (const service of file.service) {
      const scope = joinName(file.package, service.name);
      add(scope, "service", service);
      for (const method of service.method) add(joinName(scope, method.name), "method", method);
    }
  }

  #addPackage(name: string, file: string, sources: Sources): void {
    if (this.#declared.has(name))
      sources.fail(`The package "${name}" has the name of something in "${this.#declared.get(name)!.file}".`);
    const files = this.#packages.get(name) ?? new Set();
    this.#packages.set(name, files.add(file));
  }

  #add(name: string, declared: Declared, part: object, sources: Sources): void {
    const others = [this, ...this.#builtIn.values()].find((one) => one.#declared.has(name) || one.#packages.has(name));
    if (others !== undefined) {
      const file = others.#declared.get(name)?.file ?? "a package";
      const where = file === declared.file ? "" : ` in ${file}`;
      sources.fail(
        `"${name}" is already defined${where}. Values of an enum need names that are free where the enum stands.`,
        part,
      );
    }
    if (this.#declared.size >= protobufLimits.partsMax)
      sources.fail(`The schema and its imports declare more than ${protobufLimits.partsMax} names.`);
    this.#declared.set(name, declared);
  }

  /**
   * Finds what a name means if it is used in `from`. Scopes are searched from the innermost outwards. The first one that has the first part of the name
   * decides, even if the rest of the name is not found there. If a type is wanted, other things with the same name are skipped. Only names from the files in
   * `visible` count.
   */
  find(name: string, from: string, visible: ReadonlySet<string>, isType: boolean): Found | undefined {
    if (name.startsWith(".")) return this.#see(name.slice(1), visible);
    const dot = name.indexOf(".");
    const first = dot < 0 ? name : name.slice(0, dot);
    for (let scope = from; scope !== "";) {
      scope = scope.slice(0, Math.max(scope.lastIndexOf("."), 0));
      const found = this.#see(joinName(scope, first), visible);
      if (found === undefined) continue;
      if (dot >= 0) {
        if (containers.has(found.kind)) return this.#see(joinName(scope, name), visible);
      } else if (!isType || found.kind === "message" || found.kind === "enum") return found;
    }
    return undefined;
  }

  #see(name: string, visible: ReadonlySet<string>): Found | undefined {
    const declared = this.#declared.get(name);
    if (declared !== undefined) return visible.has(declared.file) ? { ...declared, name } : undefined;
    for (const file of this.#packages.get(name) ?? []) if (visible.has(file)) return { kind: "package", name };
    for (const [file, symbols] of this.#builtIn) {
      const found = visible.has(file) ? symbols.#see(name, visible) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

const builtInSymbols = new WeakMap<DescFile, Symbols>();

/** Returns a function that tells whether a type is hidden from other files, which is possible since edition 2024. */
function localRule(file: FileDescriptorProto): (visibility: SymbolVisibility, isNested: boolean) => boolean {
  const wanted = file.options?.features?.defaultSymbolVisibility ?? Default.DEFAULT_SYMBOL_VISIBILITY_UNKNOWN;
  const isNew = file.syntax === "editions" && file.edition >= Edition.EDITION_2024;
  const byFile = wanted === 0 ? (isNew ? Default.EXPORT_TOP_LEVEL : Default.EXPORT_ALL) : wanted;
  return (visibility, isNested) => {
    if (visibility !== SymbolVisibility.VISIBILITY_UNSET) return visibility === SymbolVisibility.VISIBILITY_LOCAL;
    return byFile === Default.EXPORT_TOP_LEVEL ? isNested : byFile !== Default.EXPORT_ALL;
  };
}
