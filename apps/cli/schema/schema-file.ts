// Schemas in files, as `blum schema pull` writes them. A file has the name of its subject, and its extension tells the schema's type. If a schema refers to
// others in the registry, these references are in a file beside it: `orders-value.references.json`.

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, extname, join, relative, sep } from "node:path";
import { unescape as unescaped } from "node:querystring";
import { decodeText } from "@blumfeld/core/base";
import { hasExactName } from "@blumfeld/host/disk";
import { percentEscaped, usableName } from "@blumfeld/host/system";
import type { NewSchema, SchemaVersion } from "@blumfeld/registry/client";
import type { SchemaReference, SchemaType } from "@blumfeld/schemas";
import { CliFailure } from "@blumfeld/terminal/failure";

export interface SchemaFile extends NewSchema {
  readonly path: string;
  readonly subject: string;
}

const endings: Readonly<Record<string, SchemaType>> = { ".avsc": "AVRO", ".json": "JSON", ".proto": "PROTOBUF" };
const endingOf: Readonly<Record<SchemaType, string>> = { AVRO: ".avsc", JSON: ".json", PROTOBUF: ".proto" };
const referencesEnding = ".references.json";

/**
 * Reads the given files, and all schema files in and below the given folders. A file's name is the subject of its
 * schema. If there is only one file, `subject` can name another subject. Files of the same name in folders below get
 * their path as the subject, such as `v1/types`.
 */
export function readSchemaFiles(paths: readonly string[], subject?: string): readonly SchemaFile[] {
  const found = paths.flatMap((root) =>
    statSync(root).isDirectory() ? schemaPathsIn(root).map((path) => ({ root, path })) : [{ root, path: root }],
  );
  const files = found.map(({ path }) => path);
  if (files.length === 0)
    throw new CliFailure(`no schema in ${paths.join(", ")}`, "schemas end with .avsc, .json or .proto");
  if (subject !== undefined && files.length > 1)
    throw new CliFailure(
      `--subject names one subject, but there are ${files.length} files`,
      "call the command for each",
    );
  const read = files.map((path) => readSchemaFile(path, subject));
  return read.map((file, index) => {
    const below = relative(found[index]!.root, file.path).split(sep);
    const other = read.find((one) => one.subject === file.subject && one.path !== file.path);
    if (other === undefined || below.length === 1) return file;
    if (!/-(key|value)$/.test(file.subject))
      return { ...file, subject: [...below.slice(0, -1), file.subject].join("/") };
    throw new CliFailure(`${other.path} and ${file.path} are both for the subject ${file.subject}`, "name only one");
  });
}

/** The schema files in a folder and in the folders below it, except for hidden folders and `node_modules`. */
export function schemaPathsIn(folder: string, above: readonly string[] = []): readonly string[] {
  const real = realpathSync(folder);
  if (above.includes(real)) return [];
  return readdirSync(folder)
    .sort()
    .flatMap((name) => {
      const path = join(folder, name);
      if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
        return name.startsWith(".") || name === "node_modules" ? [] : schemaPathsIn(path, [...above, real]);
      // macOS leaves a file `._NAME` beside each file that it copies to another kind of disk.
      return typeOf(name) === undefined || name.endsWith(referencesEnding) || name.startsWith("._") ? [] : [path];
    });
}

const typeOf = (path: string): SchemaType | undefined => endings[extname(path).toLowerCase()];

export function readSchemaFile(path: string, subject?: string): SchemaFile {
  const type = typeOf(path);
  if (type === undefined)
    throw new CliFailure(`${path} is not a schema file`, "schemas end with .avsc, .json or .proto");
  const name = basename(path, extname(path));
  const referencesPath = join(dirname(path), `${name}${referencesEnding}`);
  const references = existsSync(referencesPath) ? readReferences(referencesPath) : [];
  // In Protobuf only a line feed ends a comment, so one would hide the rest of a file whose lines end with CR alone.
  const text = decodeText(readFileSync(path)).replace(/\r(?!\n)/g, "\n");
  if (text.trim() === "") throw new CliFailure(`${path} is empty`, "write the schema into it, or remove it");
  return { path, subject: subject ?? unescaped(name), type, text, references };
}

function readReferences(path: string): readonly SchemaReference[] {
  const wrong = (reason: string) =>
    new CliFailure(`${path} ${reason}`, 'write [{"name":"money.proto","subject":"money","version":1}]');
  let list: unknown;
  try {
    list = JSON.parse(decodeText(readFileSync(path)));
  } catch (error) {
    throw error instanceof SyntaxError ? wrong(`is not JSON: ${error.message}`) : error;
  }
  const isReference = (one?: Partial<SchemaReference>): boolean =>
    typeof one?.name === "string" && typeof one.subject === "string" && Number.isInteger(one.version);
  if (!Array.isArray(list) || !list.every(isReference)) throw wrong("is not a list of references");
  return list;
}

/** Writes a schema, and its references if it has any, to files in `folder`. Returns the path of the schema's file. */
export function writeSchemaFile(folder: string, schema: SchemaVersion): string {
  mkdirSync(folder, { recursive: true });
  const path = join(folder, stemIn(folder, schema));
  writeFileSync(`${path}${endingOf[schema.type]}`, readable(schema.type, schema.text));
  if (schema.references.length > 0)
    writeFileSync(`${path}${referencesEnding}`, `${JSON.stringify(schema.references, null, 2)}\n`);
  return `${path}${endingOf[schema.type]}`;
}

/** The name of a subject's files, without an ending. Its letters are escaped if the disk takes it for another subject's. */
function stemIn(folder: string, { subject, type }: SchemaVersion): string {
  const ending = endingOf[type];
  const escaped = subject.replace(/[^\d_-]/gu, percentEscaped);
  // The JSON schema of `a.references` must not replace the references of `a`.
  if (`${subject}${ending}`.toLowerCase().endsWith(referencesEnding) || hasExactName(folder, escaped + ending))
    return escaped;
  const plain = usableName(encodeURIComponent(subject));
  const isTwin = (name: string): boolean => existsSync(join(folder, name)) && !hasExactName(folder, name);
  if (Object.keys(endings).some((each) => isTwin(plain + each))) return escaped;
  // Some drivers list all names in lower case, which only a file of this name shows.
  writeFileSync(join(folder, plain + ending), "", { flag: "a" });
  if (!isTwin(plain + ending)) return plain;
  rmSync(join(folder, plain + ending));
  return escaped;
}

/** Formats a schema for people: JSON gets a line for each part. Works on the text, because JSON.parse could change the digits of numbers. */
export function readable(type: SchemaType, text: string): string {
  if (type === "PROTOBUF") return text.endsWith("\n") ? text : `${text}\n`;
  let indent = "";
  const lines = text.replace(/"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|\s+/g, (part) => {
    if (part.trim() === "") return "";
    if (part === "{" || part === "[") {
      indent += "  ";
      return `${part}\n${indent}`;
    }
    if (part === "}" || part === "]") {
      indent = indent.slice(2);
      return `\n${indent}${part}`;
    }
    if (part === ",") return `,\n${indent}`;
    return part === ":" ? ": " : part;
  });
  return `${lines}\n`;
}
