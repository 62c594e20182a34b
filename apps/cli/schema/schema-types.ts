// Generates TypeScript from schemas: a module with the types of each subject, and one with the topics, so that the compiler checks the topics' records.
import { type FileRules, fileRulesOf, fittedName, foldedName, isUsableName, nameBytesMax } from "@blumfeld/host/system";
import type { Schema } from "@blumfeld/schemas";
import { AvroSchema, avroTypesOf, JsonSchema, jsonTypesOf, ProtobufSchema, protobufTypesOf } from "@blumfeld/schemas";

export interface GeneratedFile {
  readonly name: string;
  readonly text: string;
}

const header = "// Written by `blum schema generate`. Changes are lost when it runs again.\n";

export function typeScriptOf(
  schemas: readonly { readonly subject: string; readonly schema: Schema }[],
  rules = fileRulesOf(),
): readonly GeneratedFile[] {
  const taken = new Set(["topics"]);
  const modules = schemas.map(({ schema, subject }) => {
    const types = typesOfAny(schema);
    const type = wholeTypeIn(types, schema);
    return { subject, module: moduleName(subject, taken, rules), types, type };
  });
  const files = modules.map(({ module, types }) => ({ name: `${module}.ts`, text: `${header}\n${types}` }));
  const topics = topicsOf(modules);
  return topics === null ? files : [...files, { name: "topics.ts", text: topics }];
}

/** A name that the system allows for a file, and does not take for that of another module. */
function moduleName(subject: string, taken: Set<string>, rules: FileRules): string {
  const plain = subject.replace(/[^\w.-]/g, "_");
  const name = isUsableName(`${plain}.ts`, rules) ? plain : `_${plain}`;
  const number = uniqueName(foldedName(name, rules), taken).slice(name.length);
  return fittedName(name + number, nameBytesMax - ".ts".length);
}

/** The name of the type for the whole schema, in the text of its module. Null if there is none. */
function wholeTypeIn(types: string, schema: Schema): string | null {
  if (schema instanceof AvroSchema && schema.root.kind !== "record" && schema.root.kind !== "enum") return "Value";
  const names = [...types.matchAll(/^export (?:interface|type) ([\p{ID_Continue}$]+)/gmu)].map(([, name]) => name!);
  if (!(schema instanceof ProtobufSchema)) return names[0] ?? null;
  return schema.file.messages.length === 0 ? null : names.find((name) => name !== "JsonValue")!;
}

function typesOfAny(schema: Schema): string {
  if (schema instanceof AvroSchema) return avroTypesOf(schema);
  if (schema instanceof JsonSchema) return jsonTypesOf(schema);
  if (schema instanceof ProtobufSchema) return protobufTypesOf(schema);
  throw new TypeError(`no types for schemas of the type ${schema.type}`);
}

interface Module {
  readonly subject: string;
  readonly module: string;
  readonly type: string | null;
}

/**
 * Generates the module with the topics. Recognizes their schemas by the subject names that clients use by default: `orders-value` and `orders-key`. Returns
 * null if no subject ends with `-value`.
 */
function topicsOf(modules: readonly Module[]): string | null {
  const values = modules.filter(({ subject }) => subject.endsWith("-value"));
  if (values.length === 0) return null;
  const imports = ['import { type Topic, type TopicSerdes, topic } from "@blumfeld/client";\n'];
  const taken = new Set<string>();
  const topics = values.map((value, index) => {
    const name = value.subject.slice(0, -"-value".length);
    const key = modules.find(({ subject }) => subject === `${name}-key`);
    const importOf = ({ module, type }: Module, local: string): void =>
      void imports.push(
        type === null ? `type ${local} = unknown;\n` : `import type { ${type} as ${local} } from "./${module}.js";\n`,
      );
    importOf(value, `Value${index}`);
    if (key !== undefined) importOf(key, `Key${index}`);
    const types = `${key === undefined ? "string" : `Key${index}`}, Value${index}`;
    return (
      `/** The topic ${name.replaceAll("*/", "")}. */\n` +
      `export const ${constantOf(name, index, taken)} = (serdes: TopicSerdes<${types}>): Topic<${types}> => topic(${JSON.stringify(name)}, serdes);\n`
    );
  });
  return `${header}${imports.join("")}\n${topics.join("\n")}`;
}

/**
 * Makes the name of a topic's constant: `webPageViewsTopic` for the topic `web.page-views`. If the topic's name does not begin with a letter, the constant
 * begins with the word `topic` and `index`, the topic's place in the list of topics. If another topic already has the same constant, as with `a.b` and `a-b`, a
 * number is appended.
 */
function constantOf(name: string, index: number, taken: Set<string>): string {
  const [first = "", ...rest] = name.split(/[^a-zA-Z0-9]+/).filter((word) => word !== "");
  const words = rest.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");
  const start = /^[a-zA-Z]/.test(first) ? first.charAt(0).toLowerCase() + first.slice(1) : `topic${index}${first}`;
  return uniqueName(`${start}${words}Topic`, taken);
}

/** Returns the name, with a number added if the name is taken already. The result then counts as taken too. */
function uniqueName(name: string, taken: Set<string>): string {
  let unique = name;
  for (let count = 2; taken.has(unique); count++) unique = `${name}${count}`;
  taken.add(unique);
  return unique;
}
