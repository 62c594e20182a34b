// Writes a page for each published package, with the signatures and docstrings of its exports as the compiler sees
// them. A type that the exports refer to, but that no package exports, follows at the end of the page.
import { join } from "node:path";
import ts from "typescript";
import { type PublishedPackage, publishedEntries, publishedPackages } from "../package/packages.ts";

const format =
  ts.TypeFormatFlags.NoTruncation |
  ts.TypeFormatFlags.UseAliasDefinedOutsideCurrentScope |
  ts.TypeFormatFlags.WriteTypeArgumentsOfSignature;
/** The type of a constant is cut after this many characters: some are tables with hundreds of rows. */
const constantCharsMax = 1500;
const hasMembers = ts.SymbolFlags.Class | ts.SymbolFlags.Interface;

interface Entry {
  readonly name: string;
  readonly symbol: ts.Symbol;
  readonly page: string;
  readonly anchor: string;
}

/** Returns Markdown by its path, which is below docs/reference. */
export function referencePages(root: string): Map<string, string> {
  const { config } = ts.readConfigFile(join(root, "tsconfig.json"), ts.sys.readFile);
  const program = ts.createProgram({
    rootNames: publishedEntries().map((file) => join(root, file)),
    options: ts.convertCompilerOptionsFromJson(config.compilerOptions, root).options,
  });
  const reference = new Reference(program, root);
  return new Map(publishedPackages.map((each) => [`docs/reference/packages/${pageOf(each)}`, reference.page(each)]));
}

const pageOf = ({ name }: PublishedPackage): string => `${name.replace("@blumfeld/", "")}.md`;

class Reference {
  readonly #checker: ts.TypeChecker;
  /** The exports of each entry file. */
  readonly #exports = new Map<string, Entry[]>();
  readonly #anchors = new Set<string>();

  constructor(program: ts.Program, root: string) {
    this.#checker = program.getTypeChecker();
    for (const each of publishedPackages)
      for (const file of Object.values(each.entries)) {
        const module = this.#checker.getSymbolAtLocation(program.getSourceFile(join(root, file))!);
        this.#exports.set(file, module === undefined ? [] : this.#entriesOf(module, pageOf(each), ""));
      }
  }

  page(published: PublishedPackage): string {
    const page = pageOf(published);
    const all = [...this.#exports.values()].flat();
    // A link stays on this page if it can.
    const known = new Map([...all, ...all.filter((each) => each.page === page)].map((each) => [each.symbol, each]));
    const related: Entry[] = [];
    const linkTo = (symbol: ts.Symbol): string[] => {
      const entry = known.get(symbol);
      return entry === undefined ? [] : [`[${entry.name}](${entry.page === page ? "" : entry.page}#${entry.anchor})`];
    };
    const linkOrAdd = (symbol: ts.Symbol): string[] => {
      if (!known.has(symbol) && !(symbol.flags & ts.SymbolFlags.Class)) {
        related.push(this.#entry(symbol.name, symbol, page));
        known.set(symbol, related.at(-1)!);
      }
      return linkTo(symbol);
    };
    const parts = [
      `# ${published.name}`,
      `${published.description} [Its README](../../../${published.folder}/README.md) has a first program.`,
    ];
    for (const [path, file] of Object.entries(published.entries)) {
      const entries = this.#exports.get(file)!;
      parts.push(`## Exports of \`${published.name}${path.slice(1)}\``);
      if (entries.length === 0) parts.push("None: import it for its effect.");
      parts.push(...entries.map((entry) => this.#section(entry, linkOrAdd)));
    }
    if (related.length > 0) parts.push("## Related types", "The exports use these types. They cannot be imported.");
    // These add no further types: those would include the whole protocol.
    for (const entry of related) parts.push(this.#section(entry, linkTo));
    return `${parts.join("\n\n")}\n`;
  }

  #entriesOf(module: ts.Symbol, page: string, prefix: string): Entry[] {
    const rank = (symbol: ts.Symbol): number => (this.#target(symbol).flags & ts.SymbolFlags.Value ? 0 : 1);
    return this.#checker
      .getExportsOfModule(module)
      .sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, "en"))
      .flatMap((exported) => {
        const symbol = this.#target(exported);
        if (symbol.declarations?.every(ts.isSourceFile)) return this.#entriesOf(symbol, page, `${exported.name}.`);
        return symbol.declarations?.every(isHidden) ? [] : [this.#entry(prefix + exported.name, symbol, page)];
      });
  }

  #entry(name: string, symbol: ts.Symbol, page: string): Entry {
    let anchor = name.replaceAll(/\W/g, "-");
    while (this.#anchors.has(page + anchor)) anchor += "-";
    this.#anchors.add(page + anchor);
    return { name, symbol, page, anchor };
  }

  #target(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }

  #section({ anchor, name, symbol }: Entry, linkTo: (symbol: ts.Symbol) => string[]): string {
    const members = this.#members(symbol);
    const used = new Set<ts.Symbol>();
    for (const each of [symbol, ...members.map(({ member }) => member)])
      for (const declaration of each?.declarations ?? []) this.#findTypes(declaration, used);
    used.delete(symbol);
    const links = [...used].flatMap(linkTo);
    const lines = members.map(({ about, form }) =>
      `- ${code(form)}${about && `<br>${about}`}`.replaceAll("\n", "\n  "),
    );
    return [
      `### ${name} {:#${anchor}:}`,
      `\`\`\`ts\n${this.#heads(name, symbol).join("\n")}\n\`\`\``,
      this.#about(symbol),
      lines.join("\n"),
      links.length === 0 ? "" : `See ${links.join(", ")}.`,
    ]
      .filter((part) => part !== "")
      .join("\n\n");
  }

  /** The declarations of a symbol, without members and bodies. */
  #heads(name: string, symbol: ts.Symbol): string[] {
    const heads = (symbol.declarations ?? []).flatMap((node) => {
      if (ts.isTypeAliasDeclaration(node)) return [node.getText().replace(/^export /, "")];
      if (!ts.isClassDeclaration(node) && !ts.isInterfaceDeclaration(node)) return [];
      const parameters = node.typeParameters?.map((each) => each.getText()).join(", ");
      const parents = node.heritageClauses?.map((each) => ` ${each.getText()}`).join("") ?? "";
      return [
        `${ts.isClassDeclaration(node) ? "class" : "interface"} ${name}${parameters ? `<${parameters}>` : ""}${parents}`,
      ];
    });
    if (symbol.flags & ts.SymbolFlags.Function) heads.push(...this.#forms(`function ${name}`, symbol));
    else if (symbol.flags & ts.SymbolFlags.Variable) {
      const [text = ""] = this.#forms(`const ${name}`, symbol);
      heads.push(text.length > constantCharsMax ? `${text.slice(0, constantCharsMax)} …` : text);
    }
    return heads;
  }

  /** The public members of a class or an interface, with those that it inherits from this project's types. */
  #members(symbol: ts.Symbol): { member?: ts.Symbol; form: string; about: string }[] {
    if (!(symbol.flags & hasMembers)) return [];
    const checker = this.#checker;
    const listed = (type: ts.Type, prefix: string) =>
      checker
        .getPropertiesOfType(type)
        .filter(({ declarations = [] }) => declarations.some((node) => isOurs(node) && !isHidden(node)))
        .flatMap((member) => {
          const name = member.name.replace(/^__@(\w+)@\d+$/, "[Symbol.$1]");
          const forms = this.#forms(`${prefix}${name}${member.flags & ts.SymbolFlags.Optional ? "?" : ""}`, member);
          // Each overload has its own docstring.
          const overloads = forms.length > 1 ? checker.getTypeOfSymbol(member).getCallSignatures() : [];
          return forms.map((form, at) => ({ member, form, about: this.#about(overloads[at] ?? member) }));
        });
    const instance = checker.getDeclaredTypeOfSymbol(symbol);
    const calls = instance
      .getCallSignatures()
      .map((each) => ({ form: this.#signature(each), about: this.#about(each) }));
    if (!(symbol.flags & ts.SymbolFlags.Class)) return [...calls, ...listed(instance, "")];
    const own = checker.getTypeOfSymbol(symbol);
    const constructors = own
      .getConstructSignatures()
      .filter(({ declaration }) => declaration === undefined || !isHidden(declaration))
      .map((each) => ({
        member: symbol.members?.get(ts.InternalSymbolName.Constructor),
        form: `new ${symbol.name}${this.#signature(each)}`,
        about: this.#about(each),
      }));
    return [...constructors, ...listed(own, "static "), ...listed(instance, "")];
  }

  /** A line for each signature of a function or method, or one line with the type of anything else. */
  #forms(name: string, symbol: ts.Symbol): string[] {
    const type = this.#checker.getTypeOfSymbol(symbol);
    if (symbol.flags & (ts.SymbolFlags.Function | ts.SymbolFlags.Method))
      return type
        .getNonNullableType()
        .getCallSignatures()
        .map((each) => name + this.#signature(each));
    const text = this.#checker.typeToString(type, undefined, format);
    return [`${name}: ${name.endsWith("?") ? text.replace(/ \| undefined$/, "") : text}`];
  }

  #signature(signature: ts.Signature): string {
    // The compiler adds `| undefined` to each optional parameter.
    return this.#checker
      .signatureToString(signature, undefined, format)
      .replace(/(\?: [^:]*) \| undefined(?=[,)])/g, "$1");
  }

  #about(symbol: ts.Symbol | ts.Signature): string {
    const tags = symbol
      .getJsDocTags(this.#checker)
      .map(({ name, text }) => `**${name}** ${ts.displayPartsToString(text)}`);
    const comment = ts.displayPartsToString(symbol.getDocumentationComment(this.#checker));
    return [comment, ...tags]
      .join("\n\n")
      .replace(/\{@link ([^}]+?) ?\}/g, "`$1`")
      .trim();
  }

  /** Adds the project's types that a declaration names, outside of its body and its members. */
  #findTypes(node: ts.Node, found: Set<ts.Symbol>): void {
    if (ts.isTypeReferenceNode(node)) {
      const named = this.#checker.getSymbolAtLocation(node.typeName);
      const symbol = named && this.#target(named);
      if (symbol && symbol.flags & (hasMembers | ts.SymbolFlags.TypeAlias) && symbol.declarations?.every(isOurs))
        found.add(symbol);
    }
    if (ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node) || ts.isBlock(node)) return;
    ts.forEachChild(node, (child) => {
      if (!ts.isExpression(child)) this.#findTypes(child, found);
    });
  }
}

const isOurs = (node: ts.Node): boolean => !node.getSourceFile().fileName.includes("/node_modules/");

function isHidden(node: ts.Declaration): boolean {
  const name = ts.getNameOfDeclaration(node);
  return (
    (name !== undefined && ts.isPrivateIdentifier(name)) ||
    (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0 ||
    ts.getJSDocTags(node).some(({ tagName }) => tagName.text === "internal")
  );
}

const code = (text: string): string => (text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``);
