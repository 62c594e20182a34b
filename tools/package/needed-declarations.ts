// Finds the declarations that a package's entries reach. Following every import would copy most of the project into each
// package, so only the names that a kept declaration mentions are followed, straight to the files that declare them.
import { everything, type Imported, type Part, type Statement } from "./declaration-outline.ts";

/** A project's declarations. Files are named by any strings that these functions agree on. */
export interface DeclarationFiles {
  outlineOf(file: string): readonly Statement[];
  /** The file that an import names; null if that belongs to another package. */
  resolve(specifier: string, from: string): string | null;
}

export interface NeededFile {
  readonly file: string;
  readonly parts: ReadonlySet<Part>;
  /** Whether it is used as a module, with all its exports, and not only for single names. */
  readonly isWhole: boolean;
}

export interface NeededDeclarations {
  readonly needed: readonly NeededFile[];
  /** The file that supplies an imported name, past any index; null if the import names another package. */
  originOf(imported: Imported, from: string): string | null;
}

export function neededDeclarations(files: DeclarationFiles, entries: readonly string[]): NeededDeclarations {
  const partsOf = memoized((file) => files.outlineOf(file).flatMap(({ parts }) => parts));
  const supplierOf = (file: string, name: string): string | null => {
    const part = partsOf(file).find(({ exported }) => exported === name);
    if (part !== undefined) {
      const [taken] = part.imports;
      const isPassedOn = part.local === undefined && taken?.name === name;
      return (isPassedOn ? originOf(taken, file) : null) ?? file;
    }
    for (const { imports, isStar } of partsOf(file)) {
      const other = isStar === true ? files.resolve(imports[0]!.specifier, file) : null;
      const supplier = other === null ? null : supplierOf(other, name);
      if (supplier !== null) return supplier;
    }
    return null;
  };
  const suppliersIn = memoized((file) => memoized((name) => supplierOf(file, name) ?? file));
  const originOf: NeededDeclarations["originOf"] = ({ name, specifier }, from) => {
    const file = files.resolve(specifier, from);
    return file === null || name === everything ? file : suppliersIn(file)(name);
  };
  const needed = new Map<string, { readonly file: string; readonly parts: Set<Part>; isWhole: boolean }>();
  const keep = (file: string, part: Part): void => {
    const { parts } = needed.get(file)!;
    if (parts.has(part)) return;
    parts.add(part);
    for (const one of partsOf(file)) if (one.local !== undefined && part.uses.includes(one.local)) keep(file, one);
    for (const imported of part.imports) {
      const origin = originOf(imported, file);
      if (origin !== null) need(origin, imported.name);
    }
  };
  const need = (file: string, name: string): void => {
    if (!needed.has(file)) needed.set(file, { file, parts: new Set(), isWhole: false });
    // A name that no part exports comes from another package, through an `export *`.
    const isWhole = !partsOf(file).some(({ exported }) => exported === name);
    if (isWhole) needed.get(file)!.isWhole = true;
    for (const part of partsOf(file)) {
      const isExported = part.exported !== undefined || part.isStar === true;
      // What has no name at all acts by itself, as `declare global` does.
      if (isExported ? isWhole || part.exported === name : part.local === undefined) keep(file, part);
    }
  };
  for (const entry of entries) need(entry, everything);
  return { needed: [...needed.values()], originOf };
}

export function memoized<Value>(compute: (key: string) => Value): (key: string) => Value {
  const values = new Map<string, Value>();
  return (key) => {
    if (!values.has(key)) values.set(key, compute(key));
    return values.get(key)!;
  };
}
