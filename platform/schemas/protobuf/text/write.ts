// Writes a .proto file as Confluent's registry does. Clients compare this text, so even its line breaks and spaces must be the same.
import { decodeUtf8 } from "./cursor.ts";
import type {
  Enum,
  Extend,
  Field,
  Message,
  Method,
  Oneof,
  Option,
  OptionValue,
  ProtoFile,
  Range,
  Reserved,
  Service,
} from "./syntax.ts";

export function writeProtoFile(file: ProtoFile): string {
  let text = "";
  if (file.syntax !== undefined) text += `syntax = "${file.syntax}";\n`;
  if (file.edition !== undefined) text += `edition = "${file.edition}";\n`;
  if (file.package !== undefined) text += `package ${file.package};\n`;
  const importOrder = [undefined, "public", "weak", "option"];
  const imports = importOrder.flatMap((kind) => file.imports.filter((one) => one.kind === kind));
  const sections = [
    imports.map(
      ({ kind, path }) => `import ${kind === undefined ? "" : `${kind} `}${writeString(Buffer.from(path))};\n`,
    ),
    file.options.map(writeStatement),
    [...file.messages.map(writeMessage), ...file.enums.map(writeEnum)],
    file.extends.map(writeExtend),
    file.services.map(writeService),
  ];
  for (const section of sections) if (section.length > 0) text += `\n${section.join("")}`;
  return text;
}

function indent(text: string): string {
  return text.replace(/^(?!$)|^(?=\n)/gm, "  ");
}

/** Writes the sections of a body in braces, with an empty line between two sections. */
function writeSections(sections: readonly (readonly string[])[]): string {
  const text = sections.filter((section) => section.length > 0).map((section) => `\n${indent(section.join(""))}`);
  return `{${text.join("")}}\n`;
}

function writeMessage(message: Message): string {
  const visibility = message.visibility === undefined ? "" : `${message.visibility} `;
  return `${visibility}message ${message.name} ${writeBody(message)}`;
}

function writeBody({ members }: Message): string {
  const of = <Kind extends Message["members"][number]["kind"]>(kind: Kind) =>
    members.filter((member): member is Extract<Message["members"][number], { kind: Kind }> => member.kind === kind);
  const fields = of("field");
  return writeSections([
    of("reserved").map(writeReserved),
    of("option").map(({ option }) => writeStatement(option)),
    fields.filter(({ group }) => group === undefined).map(writeField),
    of("oneof").map(writeOneof),
    fields.filter(({ group }) => group !== undefined).map(writeField),
    of("extensions").map(
      ({ ranges, options }) => `extensions ${ranges.map(writeRange).join(", ")}${writeOptions(options)};\n`,
    ),
    of("extend").map(writeExtend),
    [...of("message").map(writeMessage), ...of("enum").map(writeEnum)],
  ]);
}

function writeReserved({ ranges, names, isBare }: Reserved): string {
  return `reserved ${[...ranges.map(writeRange), ...names.map((name) => (isBare ? name : `"${name}"`))].join(", ")};\n`;
}

function writeRange({ from, to }: Range): string {
  return to === undefined ? `${from}` : `${from} to ${to}`;
}

function writeField(field: Field): string {
  const label = field.label === undefined ? "" : `${field.label} `;
  const own = ["default", "json_name"];
  const placeOf = ({ name }: Option): number =>
    name.length === 1 && !name[0]!.isExtension ? own.indexOf(name[0]!.name) : -1;
  const options = writeOptions([...field.options].sort((a, b) => placeOf(a) - placeOf(b)));
  if (field.group !== undefined)
    return `${label}group ${field.group.name} = ${field.number}${options} ${writeBody(field.group)}`;
  const type = field.mapKey === undefined ? field.type : `map<${field.mapKey}, ${field.type}>`;
  return `${label}${type} ${field.name} = ${field.number}${options};\n`;
}

function writeOneof({ name, fields, options }: Oneof): string {
  return `oneof ${name} ${writeSections([options.map(writeStatement), fields.map(writeField)])}`;
}

function writeExtend({ extendee, fields }: Extend): string {
  return `extend ${extendee} ${writeSections([fields.map(writeField)])}`;
}

function writeEnum({ name, visibility, reserved, options, values }: Enum): string {
  const lines = [
    ...reserved.map(writeReserved),
    ...options.map(writeStatement),
    ...values.map((value) => `${value.name} = ${value.number}${writeOptions(value.options)};\n`),
  ];
  return `${visibility === undefined ? "" : `${visibility} `}enum ${name} ${writeSections([lines])}`;
}

function writeService({ name, options, methods }: Service): string {
  return `service ${name} ${writeSections([options.map(writeStatement), methods.map(writeMethod)])}`;
}

function writeMethod({ name, input, output, isClientStreaming, isServerStreaming, options = [] }: Method): string {
  const types = `(${isClientStreaming ? "stream " : ""}${input}) returns (${isServerStreaming ? "stream " : ""}${output})`;
  const body = options.length === 0 ? "" : ` {\n${indent(options.map(writeStatement).join(""))}}`;
  return `rpc ${name} ${types}${body};\n`;
}

function writeStatement(option: Option): string {
  return `option ${writeOption(option)};\n`;
}

function writeOptions(options: readonly Option[]): string {
  if (options.length === 0) return "";
  if (options.length === 1) return ` [${writeOption(options[0]!)}]`;
  return ` [\n${indent(options.map(writeOption).join(",\n"))}\n]`;
}

function writeOption({ name, value }: Option): string {
  return `${name.map((part) => (part.isExtension ? `(${part.name})` : part.name)).join(".")} = ${writeValue(value)}`;
}

function writeValue(value: OptionValue): string {
  if (value.kind === "string") return writeString(value.bytes);
  if (value.kind === "list") return writeLines("[", value.items.map(writeValue), "]");
  if (value.kind !== "message") return value.text;
  const byName = new Map<string, OptionValue[]>();
  for (const field of value.fields) {
    const values = byName.get(field.name);
    if (values === undefined) byName.set(field.name, [field.value]);
    else values.push(field.value);
  }
  // If the value of an option sets a field several times, the values are written as one list.
  const joined = [...byName].map(([name, values]) => {
    const items = values.flatMap((one) => (one.kind === "list" ? one.items : [one]));
    return `${name}: ${writeValue(values.length === 1 ? values[0]! : { kind: "list", items })}`;
  });
  return writeLines("{", joined, "}");
}

function writeLines(open: string, lines: readonly string[], close: string): string {
  return lines.length === 0 ? open + close : `${open}\n${indent(lines.join(",\n"))}\n${close}`;
}

const escapes = new Map([
  [7, "\\a"],
  [8, "\\b"],
  [9, "\\t"],
  [10, "\\n"],
  [11, "\\v"],
  [12, "\\f"],
  [13, "\\r"],
  [34, '\\"'],
  [39, "\\'"],
  [92, "\\\\"],
]);

function writeString(bytes: Uint8Array): string {
  const text = decodeUtf8(bytes);
  const codes = text === undefined ? bytes : Array.from(text, (character) => character.codePointAt(0)!);
  let written = "";
  for (const code of codes) {
    const isPlain = code >= 32 && code !== 127 && (text !== undefined || code < 127);
    written += escapes.get(code) ?? (isPlain ? String.fromCodePoint(code) : `\\${code.toString(8).padStart(3, "0")}`);
  }
  return `"${written}"`;
}
