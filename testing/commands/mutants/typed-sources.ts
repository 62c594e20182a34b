// Parses the files to mutate together with what they import, so that the compiler can tell the type of a variable.
import ts from "typescript";

export interface TypedSource {
  readonly file: string;
  readonly source: ts.SourceFile;
  readonly checker: ts.TypeChecker;
}

const options: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  lib: ["lib.es2023.d.ts"],
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  types: [],
  strict: true,
  allowImportingTsExtensions: true,
  noEmit: true,
};
/** The declarations of other packages take long to parse. A value of one of their types gets no wrong variable. */
const otherPackage = /\/node_modules\/(?!typescript\/lib\/lib\.)/;
const libraries = new Map<string, ts.SourceFile | undefined>();

/** `texts` has the text of each file to mutate. What these files import is read from the disk. */
export function typedSources(texts: ReadonlyMap<string, string>): TypedSource[] {
  const host = ts.createCompilerHost(options);
  const { getSourceFile, readFile } = host;
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  host.readFile = (file) => texts.get(file) ?? readFile(file);
  host.getSourceFile = (file, version) => {
    if (otherPackage.test(file)) return undefined;
    if (!file.includes("/node_modules/")) return getSourceFile(file, version);
    if (!libraries.has(file)) libraries.set(file, getSourceFile(file, version));
    return libraries.get(file);
  };
  const files = [...texts.keys()];
  const program = ts.createProgram(files, options, host);
  const checker = program.getTypeChecker();
  return files.map((file) => ({ file, source: program.getSourceFile(file)!, checker }));
}
