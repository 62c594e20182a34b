// Splits a declaration file into the parts that can be kept or left out singly, and says which names each part uses.
import { createRequire } from "node:module";
import type * as Ts from "typescript";

// An `import` would first scan the compiler's 9 MB for the names of its exports.
const ts: typeof Ts = createRequire(import.meta.url)("typescript");

/** Stands for all exports of a file. */
export const everything = "*";

/** A name that is taken from another module. */
export interface Imported {
  readonly specifier: string;
  readonly name: string;
}

/** A declaration, or one name in the braces of an import or export. */
export interface Part {
  /** Its name within the file. */
  readonly local?: string;
  /** Its name for other files. */
  readonly exported?: string;
  readonly isImport?: boolean;
  /** Whether it is an `export * from`. */
  readonly isStar?: boolean;
  /** The names that it mentions. A type parameter may be among them, which at worst keeps too much. */
  readonly uses: readonly string[];
  readonly imports: readonly Imported[];
}

/** Returns the specifier under which a name is found in the package. */
type SpecifierOf = (imported: Imported) => string;

/** An imported name, and the place of its specifier in the text. */
interface Reference extends Imported {
  readonly literal: Ts.StringLiteral;
}

export interface Statement {
  readonly parts: readonly Part[];
  /** Its text with only these parts, with its comment, and with each module's specifier replaced. */
  textWith(kept: readonly Part[], specifierOf: SpecifierOf): string;
}

export function outlineOf(text: string): Statement[] {
  const file = ts.createSourceFile("outline.d.ts", text, {
    languageVersion: ts.ScriptTarget.Latest,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
  });
  return file.statements.flatMap((node) =>
    ts.isImportDeclaration(node) || ts.isExportDeclaration(node) ? linksOf(node, file) : declarationOf(node, file),
  );
}

function linksOf(node: Ts.ImportDeclaration | Ts.ExportDeclaration, file: Ts.SourceFile): Statement {
  const literal = node.moduleSpecifier as Ts.StringLiteral | undefined;
  const isImport = ts.isImportDeclaration(node);
  const taking = (name: string) =>
    literal === undefined
      ? { uses: [name], imports: [] }
      : { uses: [], imports: [{ specifier: literal.text, name, literal }] };
  const named = ({ text }: Ts.ModuleExportName, taken: string) => ({
    ...(isImport ? { isImport, local: text } : { exported: text }),
    ...taking(taken),
  });
  const clause = isImport ? node.importClause?.namedBindings : node.exportClause;
  const defaultName = isImport ? node.importClause?.name : undefined;
  const defaults = defaultName === undefined ? [] : [named(defaultName, "default")];
  if (clause === undefined || "name" in clause) {
    const names = clause === undefined ? defaults : [...defaults, named(clause.name, everything)];
    const parts = names.length > 0 ? names : [{ isStar: !isImport, ...taking(everything) }];
    return { parts, textWith: (_, specifierOf) => textOf(file, node.pos, node.end, parts[0]!.imports, specifierOf) };
  }
  const elements: readonly (Ts.ImportSpecifier | Ts.ExportSpecifier)[] = clause.elements;
  const listed = elements.map((one) => ({ ...named(one.name, (one.propertyName ?? one.name).text), element: one }));
  return {
    parts: [...defaults, ...listed],
    // The names may now be in several files, and each of these gets a statement.
    textWith(kept, specifierOf) {
      const endOf = ({ imports }: (typeof defaults)[number]) =>
        textOf(file, clause.end, node.end, imports, specifierOf);
      const chosen = listed.filter((part) => kept.includes(part));
      const statements = Array.from(new Set([...defaults, ...chosen].map(endOf)), (end) => {
        const list = chosen.filter((part) => endOf(part) === end).map(({ element }) => element.getFullText(file));
        return `${file.text.slice(node.getStart(file), clause.getStart(file))}{${list.join(",")} }${end}`;
      });
      return file.text.slice(node.pos, node.getStart(file)) + statements.join("\n");
    },
  };
}

function declarationOf(node: Ts.Statement, file: Ts.SourceFile): Statement {
  const uses = new Set<string>();
  const imports: Reference[] = [];
  const visit = (parent: Ts.Node): void => {
    if (ts.isImportTypeNode(parent)) {
      const literal = (parent.argument as Ts.LiteralTypeNode).literal as Ts.StringLiteral;
      const name = parent.qualifier?.getText(file).split(".")[0] ?? everything;
      imports.push({ specifier: literal.text, name, literal });
    }
    ts.forEachChild(parent, (child) => {
      if (!ts.isIdentifier(child)) visit(child);
      else if (child !== (parent as Ts.NamedDeclaration).name) uses.add(child.text);
    });
  };
  visit(node);
  const modifiers = (ts.canHaveModifiers(node) ? (ts.getModifiers(node) ?? []) : []).map(({ kind }) => kind);
  const isDefault = modifiers.includes(ts.SyntaxKind.DefaultKeyword);
  const isExported = modifiers.includes(ts.SyntaxKind.ExportKeyword);
  const parts = namesOf(node).map((local) => ({
    local,
    exported: isDefault ? "default" : isExported ? local : undefined,
    uses: [...uses],
    imports,
  }));
  return { parts, textWith: (_, specifierOf) => textOf(file, node.pos, node.end, imports, specifierOf) };
}

/** The names that a statement declares. One that extends another module, or the global scope, has `undefined`. */
function namesOf(node: Ts.Statement): (string | undefined)[] {
  if (ts.isVariableStatement(node))
    return node.declarationList.declarations.map(({ name }) => (name as Ts.Identifier).text);
  const { name } = node as Ts.DeclarationStatement;
  const isGlobal = (node.flags & ts.NodeFlags.GlobalAugmentation) !== 0;
  return [name !== undefined && ts.isIdentifier(name) && !isGlobal ? name.text : undefined];
}

function textOf(
  file: Ts.SourceFile,
  from: number,
  to: number,
  references: readonly Reference[],
  specifierOf: SpecifierOf,
): string {
  let text = "";
  let at = from;
  for (const reference of references) {
    const { literal } = reference;
    text += `${file.text.slice(at, literal.getStart(file))}"${specifierOf(reference)}"`;
    at = literal.end;
  }
  return text + file.text.slice(at, to);
}
