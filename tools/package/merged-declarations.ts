// Merges the needed declarations into few files, because most are far smaller than a block on the disk. Nothing is
// renamed, so editors show the names of the sources: two files are merged only if each name means the same in both.
import { posix } from "node:path";
import type { Imported, Part } from "./declaration-outline.ts";
import { type DeclarationFiles, type NeededFile, neededDeclarations } from "./needed-declarations.ts";

interface Group {
  readonly path: string;
  readonly members: NeededFile[];
  /** What each name means in the members. */
  readonly meanings: Map<string, string>;
}

export interface MergedDeclarations {
  /** Declarations by path. The paths end in `.ts`, and the entries keep theirs. */
  readonly texts: ReadonlyMap<string, string>;
  /** The imports of other packages. */
  readonly foreign: ReadonlySet<string>;
}

export function mergedDeclarations(files: DeclarationFiles, entries: readonly string[]): MergedDeclarations {
  const { needed, originOf } = neededDeclarations(files, entries);
  const meaningOf = ({ imports: [taken], isImport, local }: Part, file: string): string =>
    isImport === true ? `${originOf(taken!, file) ?? taken!.specifier} ${taken!.name}` : `${file} ${local}`;
  const meaningsIn = ({ file, parts }: NeededFile): Map<string, string> =>
    new Map([
      ...[...parts].flatMap(({ uses }) => uses.map((name) => [name, "global"] as const)),
      ...[...parts].map((part) => [part.local!, meaningOf(part, file)] as const),
    ]);
  const merged: Group[] = [];
  const groupFor = (one: NeededFile): Group => {
    // Each folder takes a block too, so only the entries keep theirs.
    const path = entries.includes(one.file) ? one.file : one.file.replaceAll("/", ".");
    if (!isMergeable(one)) return { path, members: [], meanings: new Map() };
    const own = [...meaningsIn(one)];
    let group = merged.find(({ meanings }) => own.every(([name, meant]) => (meanings.get(name) ?? meant) === meant));
    if (group === undefined) {
      group = { path: `shared-${merged.length + 1}.ts`, members: [], meanings: new Map() };
      merged.push(group);
    }
    for (const [name, meant] of own) group.meanings.set(name, meant);
    return group;
  };
  const groups = new Map(needed.map((one) => [one.file, groupFor(one)]));
  for (const one of needed) groups.get(one.file)!.members.push(one);
  const foreign = new Set<string>();
  const textOf = ({ members, path }: Group): string => {
    const declared = members.flatMap(({ parts }) => [...parts].filter(({ isImport }) => isImport !== true));
    const bound = new Set(declared.flatMap(({ local }) => local ?? []));
    const texts = members.flatMap(({ file, parts }) => {
      const specifierOf = (imported: Imported): string => {
        const origin = originOf(imported, file);
        if (origin !== null) return relativeImport(path, groups.get(origin)!.path);
        foreign.add(imported.specifier);
        return imported.specifier;
      };
      // A merged file may not import a name that another member declares or has imported.
      const isRepeated = ({ isImport, local }: Part): boolean =>
        members.length > 1 && isImport === true && bound.has(local!);
      const text = files.outlineOf(file).map((statement) => {
        const kept = statement.parts.filter((part) => parts.has(part) && !isRepeated(part));
        return kept.length === 0 ? "" : statement.textWith(kept, specifierOf);
      });
      for (const { local } of parts) if (local !== undefined) bound.add(local);
      return text.join("").trimStart();
    });
    // Without the last line, a declaration file would export all that it declares.
    return `${texts.join("\n")}\nexport {};\n`;
  };
  return { texts: new Map(Array.from(new Set(groups.values()), (group) => [group.path, textOf(group)])), foreign };
}

/** Whether the file has only declarations and imports with names of their own, which other files use singly. */
function isMergeable({ isWhole, parts }: NeededFile): boolean {
  const hasDefault = ({ exported, imports }: Part): boolean =>
    exported === "default" || imports.some(({ name }) => name === "default");
  return !isWhole && [...parts].every((part) => part.local !== undefined && !hasDefault(part));
}

function relativeImport(from: string, to: string): string {
  const path = posix.relative(posix.dirname(`/${from}`), `/${to}`).replace(/\.ts$/, ".js");
  return path.startsWith("../") ? path : `./${path}`;
}
