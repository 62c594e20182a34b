// Finds the slips that the compiler does not catch: another variable or field of the same type, another constant, two
// arguments in the wrong order, and a forgotten optional argument.
import ts from "typescript";

export interface WrongValue {
  /** The expression that takes the node's place. */
  readonly text: string;
  /** The declaration of a named constant. A change of its line is tested where the constant is used. */
  readonly declaration?: ts.Node;
}

const Kind = ts.SyntaxKind;
/** Tests need not pin the wording of a sentence. */
const prose = /[a-z][,:;]? \S+ \S/i;
/** A mutant should not look up a host that nobody has named. */
const address = /^(localhost|\d+(\.\d+){3}|\[?::1?\]?)(:\d+)?$|^https?:\/\//;
/** With a wrong argument, these calls could hit a file or a process that is not the test's. */
const destructiveCall = /(^|\.)(rm|rmdir|unlink|rename|kill)(Sync)?$/;
const symmetricCall = /^(Math\.(min|max)|Object\.is|isDeepStrictEqual)$/;

const isCall = (node: ts.Node): node is ts.CallExpression | ts.NewExpression =>
  ts.isCallExpression(node) || ts.isNewExpression(node);

const isInDestructiveCall = (node: ts.Node): boolean =>
  ts.findAncestor(node, (each) => isCall(each) && destructiveCall.test(each.expression.getText())) !== undefined;

function isAssigned(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isBinaryExpression(parent)) {
    const { kind } = parent.operatorToken;
    return parent.left === node && kind >= Kind.FirstAssignment && kind <= Kind.LastAssignment;
  }
  if (ts.isPrefixUnaryExpression(parent) || ts.isPostfixUnaryExpression(parent))
    return parent.operator === Kind.PlusPlusToken || parent.operator === Kind.MinusMinusToken;
  if (ts.isForOfStatement(parent) || ts.isForInStatement(parent)) return parent.initializer === node;
  const isInPattern =
    ts.isArrayLiteralExpression(parent) ||
    ts.isObjectLiteralExpression(parent) ||
    ts.isObjectLiteralElement(parent) ||
    ts.isSpreadElement(parent);
  const isWrapped = ts.isNonNullExpression(parent) || ts.isParenthesizedExpression(parent) || ts.isAsExpression(parent);
  return isInPattern || isWrapped ? isAssigned(parent) : ts.isDeleteExpression(parent);
}

/** Whether the node's value is read, so that any other expression may stand there. */
function isRead(node: ts.Node): boolean {
  const { parent } = node;
  const { label, name, propertyName } = parent as { label?: ts.Node; name?: ts.Node; propertyName?: ts.Node };
  if ([label, name, propertyName].includes(node) && !ts.isShorthandPropertyAssignment(parent)) return false;
  if (isCall(parent) && (parent.expression === node || parent.expression.kind === Kind.ImportKeyword)) return false;
  return !isAssigned(node);
}

/** The value after that of a number's or a string's literal, or of a product such as `60 * 1000`. */
function nextConstant(node: ts.Node, name?: string): string | null {
  if (ts.isStringLiteral(node)) {
    if (prose.test(node.text) || address.test(node.text)) return null;
    return name === undefined ? JSON.stringify(`${node.text}~`) : `${name} + "~"`;
  }
  if (name !== undefined) return /^-?\d[\d_.* ]*$/.test(node.getText()) ? `${name} + 1` : null;
  if (ts.isBigIntLiteral(node)) return `${BigInt(node.text.slice(0, -1)) + 1n}n`;
  return ts.isNumericLiteral(node) ? String(Number(node.text) + 1) : null;
}

function wrongLiteral(node: ts.LiteralExpression): string | null {
  const { parent } = node;
  const operator = ts.isBinaryExpression(parent) ? parent.operatorToken.getText() : null;
  // A comparison with a string that never occurs is a constant condition, which is a mutant already.
  if (ts.isStringLiteral(node) && (operator === "===" || operator === "!==")) return null;
  // An empty string as a fallback mostly serves to satisfy the compiler.
  const isFallback = operator === "??" || ts.isBindingElement(parent) || ts.isParameter(parent);
  return node.text === "" && isFallback ? null : nextConstant(node);
}

/** Null for a type that says nothing about what a value could be mistaken for. */
function comparable(type: ts.Type, checker: ts.TypeChecker): ts.Type | null {
  const isVague = (type.flags & (ts.TypeFlags.Any | ts.TypeFlags.Unknown)) !== 0;
  if (isVague || type.getNonNullableType().getCallSignatures().length > 0) return null;
  return type.isLiteral() ? checker.getBaseTypeOfLiteralType(type) : type;
}

/** The candidate of the same type whose declaration is nearest to that of `own`. */
function nearestTwin(own: ts.Symbol, candidates: readonly ts.Symbol[], checker: ts.TypeChecker): string | null {
  const typeOf = (symbol: ts.Symbol) => comparable(checker.getTypeOfSymbol(symbol), checker);
  const others = candidates.filter(({ name }) => name !== own.name);
  if (others.length === 0 || typeOf(own) === null) return null;
  const distanceOf = (symbol: ts.Symbol): number => Math.abs(symbol.valueDeclaration!.pos - own.valueDeclaration!.pos);
  others.sort((one, other) => distanceOf(one) - distanceOf(other));
  return others.find((symbol) => typeOf(symbol) === typeOf(own))?.name ?? null;
}

function namesIn(name: ts.BindingName): ts.Identifier[] {
  if (ts.isIdentifier(name)) return [name];
  return name.elements.flatMap((element) => (ts.isBindingElement(element) ? namesIn(element.name) : []));
}

function declarationsIn(scope: ts.Node): readonly (ts.ParameterDeclaration | ts.VariableDeclaration)[] {
  if (ts.isFunctionLike(scope)) return scope.parameters;
  if (ts.isBlock(scope))
    return scope.statements.filter(ts.isVariableStatement).flatMap((each) => [...each.declarationList.declarations]);
  return [];
}

/** The parameters and local variables that have a value at the node. */
function localsAt(node: ts.Node, checker: ts.TypeChecker): ts.Symbol[] {
  const names = new Map<string, ts.Identifier>();
  for (let inner = node; !ts.isSourceFile(inner); inner = inner.parent) {
    const scope = inner.parent;
    const isLoopBody = (ts.isForOfStatement(scope) || ts.isForStatement(scope)) && scope.statement === inner;
    const head = isLoopBody ? scope.initializer : undefined;
    const declared =
      head !== undefined && ts.isVariableDeclarationList(head) ? head.declarations : declarationsIn(scope);
    for (const { name } of declared.filter(({ end }) => end <= node.pos))
      for (const each of namesIn(name)) if (!names.has(each.text)) names.set(each.text, each);
  }
  return [...names.values()].flatMap((name) => checker.getSymbolAtLocation(name) ?? []);
}

function wrongVariable(node: ts.Identifier, checker: ts.TypeChecker): WrongValue | null {
  const locals = localsAt(node, checker);
  const own = locals.find(({ name }) => name === node.text);
  if (own !== undefined) return valueWith(nearestTwin(own, locals, checker));
  const symbol = checker.resolveName(node.text, node, ts.SymbolFlags.Value, true);
  const declaration = symbol?.valueDeclaration;
  if (declaration === undefined || !ts.isVariableDeclaration(declaration)) return null;
  if (declaration.initializer === undefined || (declaration.parent.flags & ts.NodeFlags.Const) === 0) return null;
  const text = nextConstant(declaration.initializer, node.text);
  return text === null ? null : { text, declaration };
}

function wrongField(node: ts.PropertyAccessExpression, checker: ts.TypeChecker): string | null {
  if (!/^[\w.#]+$/.test(node.getText())) return null;
  const ownClass = ts.findAncestor(node, ts.isClassLike);
  const isOurs = ({ name, valueDeclaration }: ts.Symbol): boolean =>
    valueDeclaration?.getSourceFile().isDeclarationFile === false &&
    (name.startsWith("#") ? valueDeclaration.parent === ownClass : /^[a-z]\w*$/i.test(name));
  const fields = checker.getTypeAtLocation(node.expression).getProperties().filter(isOurs);
  const own = fields.find(({ name }) => name === node.name.text);
  const twin = own === undefined ? null : nearestTwin(own, fields, checker);
  return twin === null ? null : `${node.expression.getText()}.${twin}`;
}

const valueWith = (text: string | null): WrongValue | null => (text === null ? null : { text });

function wrongValueOf(node: ts.Node, checker: ts.TypeChecker): WrongValue | null {
  if (ts.isIdentifier(node)) return wrongVariable(node, checker);
  if (ts.isPropertyAccessExpression(node)) return valueWith(wrongField(node, checker));
  return ts.isLiteralExpression(node) ? valueWith(wrongLiteral(node)) : null;
}

function isOptionalLastArgument(node: ts.Node, checker: ts.TypeChecker): boolean {
  const call = node.parent;
  if (!isCall(call) || call.arguments?.at(-1) !== node || call.arguments.some(ts.isSpreadElement)) return false;
  const signature = checker.getResolvedSignature(call)?.declaration;
  if (signature === undefined || signature.getSourceFile().isDeclarationFile) return false;
  const parameter = signature.parameters[call.arguments.length - 1];
  if (parameter === undefined || !ts.isParameter(parameter)) return false;
  const isDefault = node.getText() === (parameter.initializer?.getText() ?? "undefined");
  return checker.isOptionalParameter(parameter) && !isDefault;
}

/** The wrong values that are tried in place of the node. */
export function wrongValuesFor(node: ts.Node, checker: ts.TypeChecker): WrongValue[] {
  if (!ts.isExpression(node) || !isRead(node) || isInDestructiveCall(node)) return [];
  const forgotten = isOptionalLastArgument(node, checker) ? { text: "undefined" } : null;
  return [wrongValueOf(node, checker), forgotten].filter((value) => value !== null);
}

/** The first two neighbouring arguments that have the same type, if the node is a call with such. */
export function swappableArguments(node: ts.Node, checker: ts.TypeChecker): readonly ts.Expression[] | null {
  if (!isCall(node) || symmetricCall.test(node.expression.getText()) || isInDestructiveCall(node)) return null;
  const typeOf = (argument: ts.Expression) =>
    ts.isSpreadElement(argument) ? null : comparable(checker.getTypeAtLocation(argument), checker);
  const all = [...(node.arguments ?? [])];
  const pairs = all.slice(1).map((second, at) => [all[at]!, second] as const);
  const different = pairs.filter(([first, second]) => first.getText() !== second.getText());
  return different.find(([first, second]) => typeOf(first) !== null && typeOf(first) === typeOf(second)) ?? null;
}
