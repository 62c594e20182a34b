// Loads a schema with everything that it imports: from the references of the request, and from the files that every registry knows.
import { type ResolvedReference, SchemaError } from "../../schema.ts";
import {
  create,
  createFileRegistry,
  type DescFile,
  type DescriptorProto,
  Edition,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  type FileRegistry,
  fromBinary,
  protoCamelCase,
  type Registry,
} from "../base/bufbuild.ts";
import { protobufLimits } from "../base/limits.ts";
import { parseProtoFile } from "../text/parse.ts";
import type { ProtoFile } from "../text/syntax.ts";
import { type BuiltFile, buildFile } from "./build.ts";
import { checkFile } from "./check.ts";
import { checkEdition2024 } from "./check-names.ts";
import { checkShape } from "./check-shape.ts";
import { confluentFile } from "./confluent-files.ts";
import { googleTypeFile } from "./google-type-files.ts";
import { linkFile } from "./link.ts";
import { type ExtensionFinder, interpretOptions } from "./options.ts";
import { Sources } from "./sources.ts";
import { Symbols } from "./symbols.ts";
import { wellKnownFile } from "./well-known.ts";

export interface LoadedFile {
  readonly desc: DescFile;
  readonly sources: Sources;
  /** The parsed text. Absent if the schema was given as a descriptor. */
  readonly syntax?: ProtoFile;
  /** All types of the file and of its imports. */
  readonly registry: Registry;
}

interface OpenFile extends BuiltFile {
  readonly syntax?: ProtoFile;
  /** The names of the files whose declarations this file can use. */
  readonly visible: ReadonlySet<string>;
}

/** A text that matches this is a serialized FileDescriptorProto in base64. */
const base64 = /^[A-Za-z0-9+/\r\n]+={0,2}\s*$/;

const usesMeta = /\(\s*\.?confluent\.\w+_meta\s*\)/;

const nameByDefault = "default.proto";

export function loadFile(text: string, references: readonly ResolvedReference[], name = nameByDefault): LoadedFile {
  return new Loader(references).load(text, name);
}

class Loader {
  readonly #references: ReadonlyMap<string, ResolvedReference>;
  readonly #symbols = new Symbols();
  /** The files that were loaded, each after the files that it imports. */
  readonly #files: OpenFile[] = [];
  readonly #builtIn: DescFile[] = [];
  /**
   * For each loaded file, the files that an import of it makes usable: the file itself and its public imports. Undefined while its own imports are being
   * loaded.
   */
  readonly #seen = new Map<string, ReadonlySet<string> | undefined>();
  #depth = 0;

  constructor(references: readonly ResolvedReference[]) {
    this.#references = new Map(references.map((reference) => [reference.name, reference]));
  }

  load(text: string, name: string): LoadedFile {
    const root = this.#open(text, name, new Sources(text));
    const registry = this.#describe();
    for (const file of this.#files) {
      const visible = new Set([...file.visible, ...file.proto.optionDependency]);
      const extensions: ExtensionFinder = (wanted, from) => {
        const found = this.#symbols.find(wanted, from, visible, false);
        return found?.kind === "extension" ? registry.getExtension(found.name) : undefined;
      };
      interpretOptions(file.pending, true, {
        sources: file.sources,
        edition: editionOf(file.proto),
        registry,
        extensions,
      });
      const desc = registry.getFile(file.proto.name)!;
      checkFile(desc, file.sources);
      // Check the naming style only if the schema was given as text. A serialized descriptor no longer has the option that would allow another style.
      if (file.syntax !== undefined && desc.edition >= Edition.EDITION_2024) checkEdition2024(desc, file.sources);
    }
    const desc = registry.getFile(root.proto.name)!;
    return { desc, sources: root.sources, registry, ...(root.syntax === undefined ? {} : { syntax: root.syntax }) };
  }

  /** Creates the types of all files together. If this were done for one file at a time, the types of its imports would be created again for each file. */
  #describe(): FileRegistry {
    const byName = new Map<string, FileDescriptorProto | DescFile>(this.#files.map(({ proto }) => [proto.name, proto]));
    for (const file of this.#builtIn) byName.set(file.proto.name, file);
    // `createFileRegistry` reads this list from the last entry to the first, and must read each file after its imports. So the list is reversed.
    const all = create(FileDescriptorProtoSchema, { dependency: [...byName.keys()].reverse() });
    try {
      return createFileRegistry(all, (name) => byName.get(name));
    } catch (error) {
      throw new SchemaError((error as Error).message);
    }
  }

  #open(text: string, name: string, sources: Sources): OpenFile {
    const isDescriptor = text.trim() !== "" && base64.test(text);
    const syntax = isDescriptor ? undefined : this.#parse(text, sources);
    const file = syntax === undefined ? readDescriptor(text, name) : buildFile(syntax, name, sources);
    const { proto } = file;
    interpretOptions(file.pending, false, { sources, edition: editionOf(proto) });
    checkShape(proto, sources);

    this.#seen.set(proto.name, undefined);
    const visible = new Set([proto.name]);
    const own = new Set(visible);
    for (const [index, path] of proto.dependency.entries()) {
      const seen = this.#import(path, sources);
      const isPublic = proto.publicDependency.includes(index);
      for (const one of seen) {
        visible.add(one);
        if (isPublic) own.add(one);
      }
    }
    for (const path of proto.optionDependency) this.#import(path, sources);
    // Confluent's converter uses its options without importing them, and Confluent's registry accepts that.
    if (usesMeta.test(text) && !proto.package.startsWith("confluent") && !this.#declaresMeta(visible))
      for (const one of this.#import("confluent/meta.proto", sources)) visible.add(one);
    this.#seen.set(proto.name, own);

    this.#symbols.addFile(proto, sources);
    linkFile(file, this.#symbols, visible);
    const open = { ...file, visible, ...(syntax === undefined ? {} : { syntax }) };
    this.#files.push(open);
    return open;
  }

  #declaresMeta(visible: ReadonlySet<string>): boolean {
    return this.#symbols.find(".confluent.field_meta", "", visible, false) !== undefined;
  }

  #parse(text: string, sources: Sources): ProtoFile {
    try {
      return parseProtoFile(text);
    } catch (error) {
      throw error instanceof SchemaError ? sources.inFile(error) : error;
    }
  }

  #import(path: string, sources: Sources): ReadonlySet<string> {
    if (this.#seen.has(path))
      return this.#seen.get(path) ?? sources.fail(`"${path}" imports itself, perhaps through other files.`);
    if (this.#seen.size >= protobufLimits.filesMax)
      sources.fail(`The schema imports more than ${protobufLimits.filesMax} files.`);
    const builtIn = wellKnownFile(path);
    if (builtIn !== undefined) return this.#addBuiltIn(builtIn);
    const text = this.#references.get(path)?.text ?? confluentFile(path) ?? googleTypeFile(path);
    if (text === undefined)
      throw sources.inFile(
        new SchemaError(
          `The import "${path}" is neither a reference of this schema nor a file that every registry has.`,
          "",
          path,
        ),
      );
    if (++this.#depth > protobufLimits.importDepthMax)
      sources.fail(`Imports are nested more than ${protobufLimits.importDepthMax} levels deep.`);
    this.#open(text, path, new Sources(text, path));
    this.#depth--;
    return this.#seen.get(path)!;
  }

  #addBuiltIn(desc: DescFile): ReadonlySet<string> {
    const { proto } = desc;
    const seen = new Set([proto.name]);
    for (const [index, dependency] of desc.dependencies.entries()) {
      const below = this.#seen.get(dependency.proto.name) ?? this.#addBuiltIn(dependency);
      if (proto.publicDependency.includes(index)) for (const one of below) seen.add(one);
    }
    this.#symbols.addBuiltIn(desc);
    this.#seen.set(proto.name, seen);
    this.#builtIn.push(desc);
    return seen;
  }
}

function editionOf(proto: FileDescriptorProto): Edition {
  if (proto.syntax === "editions") return proto.edition;
  return proto.syntax === "proto3" ? Edition.EDITION_PROTO3 : Edition.EDITION_PROTO2;
}

function readDescriptor(text: string, name: string): BuiltFile {
  let proto: FileDescriptorProto;
  try {
    proto = fromBinary(FileDescriptorProtoSchema, Buffer.from(text, "base64"), {
      recursionLimit: 2 * protobufLimits.typeDepthMax,
    });
  } catch (error) {
    throw new SchemaError(
      `The schema is neither the text of a .proto file nor a FileDescriptorProto in base64: ${(error as Error).message}`,
    );
  }
  // Other schemas import this file by the name that their schema references give it. This name therefore replaces the one in the file's own descriptor.
  if (proto.name === "" || name !== nameByDefault) proto.name = name;
  addJsonNames(proto.messageType);
  return { proto, sources: new Sources(), pending: [], defaults: new Map() };
}

/** Adds the fields' JSON names if a serialized descriptor lacks them. protoc writes these names, and Python's Protobuf library leaves them out. */
function addJsonNames(messages: readonly DescriptorProto[]): void {
  for (const { field, nestedType } of messages) {
    for (const one of field) if (one.jsonName === "") one.jsonName = protoCamelCase(one.name);
    addJsonNames(nestedType);
  }
}
