// Lists the exported types of the published packages, with a line for each member: `export @blumfeld/client ProducerOptions.lingerMs?: number`.
import { join } from "node:path";
import ts from "typescript";
import { publishedPackages } from "../package/packages.ts";

const typeFormat = ts.TypeFormatFlags.NoTruncation | ts.TypeFormatFlags.WriteArrowStyleSignature;
/** Writes out the type that an alias names. The alias's name alone would not show a change. */
const aliasFormat = typeFormat | ts.TypeFormatFlags.InTypeAlias;

export function exportedTypes(root: string): string[] {
  const entries = publishedPackages.flatMap(({ entries, name }) =>
    Object.entries(entries).map(([path, file]) => ({ module: `${name}${path.slice(1)}`, file: join(root, file) })),
  );
  const program = ts.createProgram(
    entries.map(({ file }) => file),
    ts.convertCompilerOptionsFromJson(
      ts.readConfigFile(join(root, "tsconfig.json"), ts.sys.readFile).config.compilerOptions,
      root,
    ).options,
  );
  const checker = program.getTypeChecker();
  return entries.flatMap(({ file, module }) => {
    const symbol = checker.getSymbolAtLocation(program.getSourceFile(file)!);
    if (symbol === undefined) return [];
    return exportsOf(checker, symbol).map((line) => `export ${module} ${line}`);
  });
}

function exportsOf(checker: ts.TypeChecker, module: ts.Symbol): string[] {
  return checker.getExportsOfModule(module).flatMap((exported) => {
    const target = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    return membersOf(checker, target).map((member) => `${exported.name}${member}`);
  });
}

function membersOf(checker: ts.TypeChecker, symbol: ts.Symbol): string[] {
  // `export * as name`: the type of a module would be printed as the path of its file.
  if (symbol.flags & ts.SymbolFlags.ValueModule && symbol.declarations?.every(ts.isSourceFile))
    return exportsOf(checker, symbol).map((line) => `.${line}`);
  const lines: string[] = [];
  if (symbol.flags & ts.SymbolFlags.TypeAlias)
    lines.push(
      ...alternatives(checker, checker.getDeclaredTypeOfSymbol(symbol), aliasFormat).map((one) => ` = ${one}`),
    );
  if (symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) {
    const type = checker.getDeclaredTypeOfSymbol(symbol);
    lines.push("", ...propertiesOf(checker, type, "."));
  }
  if (symbol.flags & ts.SymbolFlags.Value) {
    const type = checker.getTypeOfSymbol(symbol);
    for (const signature of type.getConstructSignatures())
      lines.push(` new ${plain(checker.signatureToString(signature, undefined, typeFormat))}`);
    if (symbol.flags & ts.SymbolFlags.Class) lines.push(...propertiesOf(checker, type, " static "));
    else lines.push(...alternatives(checker, type, typeFormat).map((one) => `: ${one}`));
  }
  return lines;
}

function propertiesOf(checker: ts.TypeChecker, type: ts.Type, prefix: string): string[] {
  return checker.getPropertiesOfType(type).flatMap((property) => {
    const declaration = property.valueDeclaration ?? property.declarations?.[0];
    const isHidden =
      declaration === undefined ||
      ts.getCombinedModifierFlags(declaration) & (ts.ModifierFlags.Private | ts.ModifierFlags.Protected) ||
      property.name === "prototype" ||
      /^(__)?#/.test(property.name) ||
      ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === "internal");
    if (isHidden) return [];
    const optional = property.flags & ts.SymbolFlags.Optional ? "?" : "";
    const name = property.name.replace(/^__@(\w+)@\d+$/, "[Symbol.$1]");
    const types = alternatives(checker, checker.getTypeOfSymbol(property), typeFormat);
    return types.map((one) => `${prefix}${name}${optional}: ${one}`);
  });
}

/** Puts a type on one line and removes file paths. */
function plain(text: string): string {
  return text.replace(/\s+/g, " ").replace(/import\("[^"]*"\)\./g, "");
}

/**
 * Returns a separate line for each member of a union. In a single line, the members could change places, because the compiler does not keep their order. A new
 * member would also change the whole line, and not just add one.
 */
function alternatives(checker: ts.TypeChecker, type: ts.Type, format: ts.TypeFormatFlags): string[] {
  const types = type.isUnion() ? type.types : [type];
  return types.map((one) => plain(checker.typeToString(one, undefined, format)));
}
