// `blum schema`: shows, checks and registers the schemas of a schema registry, writes them to files, and generates TypeScript from them.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readAhead, sideBySide } from "@blumfeld/core/base";
import { fileRulesIn } from "@blumfeld/host/disk";
import { type CheckedSchema, differencesOf, parsed } from "@blumfeld/operations/schema/schema-check";
import { RegistryCallError } from "@blumfeld/registry/client";
import { type Incompatibility, schemaFormats } from "@blumfeld/schemas";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { Registration, telling } from "../schema/registration.ts";
import { type RegistryFlags, registryOf, withRegistry } from "../schema/registry-connection.ts";
import { readable, readSchemaFiles, writeSchemaFile } from "../schema/schema-file.ts";
import { typeScriptOf } from "../schema/schema-types.ts";
import { forEachFile, type LinkedFile, withUsedFiles } from "../schema/used-files.ts";

const examples = `
Examples:
  blum schema list
  blum schema pull schemas                     each subject's newest schema, as schemas/orders-value.avsc and so on
  blum schema check schemas                    in CI: would the registry take these files? exit code ${exitCode.failed} if not
  blum schema register schemas/orders-value.avsc
  blum schema diff orders-value 1 2            what data of one version the other cannot read
  blum schema generate schemas --out src/schemas
                                               TypeScript types and typed topics; without files, from the registry

A file is named after its subject. It ends with .avsc (Avro), .json (JSON Schema) or .proto (Protobuf).
A folder includes the folders below it. Files that a schema uses are found, and registered before it.`;

interface SchemaFlags extends RegistryFlags {
  readonly json?: boolean;
  readonly subject?: string;
  readonly version?: string;
  readonly out?: string;
}

/** These commands use no brokers, so `--profile` beside another cluster's registry can only be a mistake. */
const clientOf = (io: CliIo, flags: RegistryFlags) => registryOf(io, flags, flags.profile === undefined);

export function createSchemaCommand(io: CliIo): Command {
  const schema = new Command("schema")
    .description("Schemas: in a registry and in files.")
    .addHelpText("after", examples);
  const subject = "the subject of a single file whose name does not tell it";
  withRegistry(schema.command("list [prefix]").description("the subjects, with their newest schema")).action(
    (prefix: string | undefined, flags: SchemaFlags) => naming(list(io, prefix, flags)),
  );
  withRegistry(schema.command("show <subject> [version]").description("a schema; the newest without a version")).action(
    (name: string, version: string | undefined, flags: SchemaFlags) => naming(show(io, name, version, flags)),
  );
  withRegistry(
    schema.command("register <files...>").description("register files, each under the subject it is named after"),
  )
    .option("--subject <name>", subject)
    .action((files: string[], flags: SchemaFlags) => naming(register(io, files, flags)));
  withRegistry(
    schema.command("check <files...>").description("whether the registry would take these files; registers nothing"),
  )
    .option("--subject <name>", subject)
    .action((files: string[], flags: SchemaFlags) => naming(check(io, files, flags)));
  withRegistry(
    schema.command("diff <subject> <from> <to>").description("what data of one version the other cannot read"),
  ).action((name: string, from: string, to: string, flags: SchemaFlags) => naming(diff(io, name, [from, to], flags)));
  withRegistry(
    schema.command("pull <folder> [prefix]").description("write the newest schema of each subject into a folder"),
  ).action((folder: string, prefix: string | undefined, flags: SchemaFlags) => naming(pull(io, folder, prefix, flags)));
  withRegistry(
    schema
      .command("generate [files...]")
      .description("write TypeScript types and typed topics, from files or the registry"),
  )
    .requiredOption("--out <folder>", "where the modules are written")
    .action((files: string[], flags: SchemaFlags) => naming(generate(io, files, flags)));
  return schema;
}

/** Waits for `work`. If the registry refuses a call or does not answer, adds to the error which options of the command may help. */
async function naming(work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (!(error instanceof RegistryCallError)) throw error;
    const option = optionsFor[error.status];
    throw option === undefined || error.nextStep === ""
      ? error
      : new CliFailure(error.message, `${error.nextStep}; ${option}`);
  }
}

/** The options that help if a call fails, by the HTTP status of the registry's answer. 0: the registry did not answer. */
const optionsFor: Readonly<Record<number, string>> = {
  0: "--registry URL names another registry, --registry-ca FILE its authority",
  401: "--registry-user USER:PASSWORD or --registry-token TOKEN gives the login",
  403: "--registry-user USER:PASSWORD or --registry-token TOKEN gives the login",
};

async function list(io: CliIo, prefix: string | undefined, flags: SchemaFlags): Promise<void> {
  const registry = await clientOf(io, flags);
  const schemas = await sideBySide(await registry.subjects(prefix), (subject) => registry.version(subject, "latest"));
  const facts = schemas.map(({ id, subject, type, version }) => ({ subject, type, version, id }));
  report(io, flags, facts, () =>
    textTable(
      [
        { title: "SUBJECT", cell: ({ subject }) => subject },
        { title: "TYPE", cell: ({ type }) => type },
        { title: "VERSION", cell: ({ version }) => String(version) },
        { title: "ID", cell: ({ id }) => String(id) },
      ],
      facts,
    ),
  );
}

/** Parses the version of a schema: `latest`, or a number from 1 on. */
function versionOf(text: string): number | "latest" {
  if (text === "latest") return text;
  if (/^[1-9]\d{0,9}$/.test(text)) return Number(text);
  throw new CliFailure(`${text} is not a valid version`, "write a number from 1 on, or latest", exitCode.usage);
}

async function show(io: CliIo, subject: string, version = "latest", flags: SchemaFlags): Promise<void> {
  const schema = await (await clientOf(io, flags)).version(subject, versionOf(version));
  report(io, flags, schema, () => readable(schema.type, schema.text));
}

async function register(io: CliIo, paths: readonly string[], flags: SchemaFlags): Promise<void> {
  const registry = await clientOf(io, flags);
  const registered: { readonly subject: string; readonly id: number }[] = [];
  const files = await withUsedFiles(readSchemaFiles(paths, flags.subject), registry);
  const registration = new Registration(registry, files);
  // One after another, so that the same files get the same ids in every new registry.
  for (const file of files) registered.push({ subject: file.subject, id: await registration.register(file) });
  report(io, flags, registered, () => registered.map(({ id, subject }) => `${subject}: id ${id}\n`).join(""));
}

async function check(io: CliIo, paths: readonly string[], flags: SchemaFlags): Promise<void> {
  const registry = await clientOf(io, flags);
  const files = await withUsedFiles(readSchemaFiles(paths, flags.subject), registry);
  const registration = new Registration(registry, files);
  const checked = await forEachFile(files, (file) => registration.check(file));
  report(io, flags, checked, () => checked.map(verdictText).join(""));
  if (checked.some(({ differences }) => differences.length > 0)) process.exitCode = exitCode.failed;
}

function verdictText({ differences, level, refusedBy, subject, warnings }: CheckedSchema): string {
  if (differences.length === 0)
    return `${subject}: compatible (${level})\n${warnings.map((warning) => `  warning: ${warning}\n`).join("")}`;
  const verdict = refusedBy === null ? "would be refused" : `not compatible with version ${refusedBy} (${level})`;
  return `${subject}: ${verdict}\n${differencesText(differences)}`;
}

const differencesText = (differences: readonly Incompatibility[]): string =>
  differences
    .map(({ description, errorType, remedy }) => `  ${description} [${errorType}]\n    → ${remedy}\n`)
    .join("");

async function diff(io: CliIo, subject: string, versions: readonly string[], flags: SchemaFlags): Promise<void> {
  const registry = await clientOf(io, flags);
  const [old, updated] = await Promise.all(versions.map((version) => registry.version(subject, versionOf(version))));
  if (old!.type !== updated!.type)
    throw new CliFailure(`version ${old!.version} is ${old!.type}, version ${updated!.version} is ${updated!.type}`);
  const before = await parsed(registry, old!);
  const after = await parsed(registry, updated!);
  const backward = differencesOf(before, after, "BACKWARD", "STRICT");
  const forward = differencesOf(before, after, "FORWARD", "STRICT");
  const line = (reader: number, writer: number, found: readonly Incompatibility[]): string =>
    `version ${reader} ${found.length === 0 ? "reads" : "cannot read"} what version ${writer} wrote\n${differencesText(found)}`;
  report(
    io,
    flags,
    { backward, forward },
    () => line(updated!.version, old!.version, backward) + line(old!.version, updated!.version, forward),
  );
}

async function pull(io: CliIo, folder: string, prefix: string | undefined, flags: SchemaFlags): Promise<void> {
  const registry = await clientOf(io, flags);
  const files: string[] = [];
  for await (const schema of readAhead(await registry.subjects(prefix), (subject) =>
    registry.version(subject, "latest"),
  ))
    files.push(writeSchemaFile(folder, schema));
  report(io, flags, files, () => files.map((file) => `${file}\n`).join(""));
}

async function generate(io: CliIo, paths: readonly string[], flags: SchemaFlags): Promise<void> {
  const registry = await clientOf(io, flags);
  const ofFile = async (file: LinkedFile) => {
    const parse = async () => schemaFormats[file.type].parse(file.text, await file.resolved());
    return { subject: file.subject, schema: await telling(file, parse) };
  };
  const ofSubject = async (subject: string) => ({
    subject,
    schema: await parsed(registry, await registry.version(subject, "latest")),
  });
  const schemas =
    paths.length > 0
      ? await sideBySide(await withUsedFiles(readSchemaFiles(paths), registry), ofFile)
      : await sideBySide(await registry.subjects(), ofSubject);
  const folder = flags.out!;
  mkdirSync(folder, { recursive: true });
  const written = typeScriptOf(schemas, fileRulesIn(folder)).map(({ name, text }) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  });
  report(io, flags, written, () => written.map((file) => `${file}\n`).join(""));
}
