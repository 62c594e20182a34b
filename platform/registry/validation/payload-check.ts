// Tells whether payloads are values of one registered schema.
import {
  AvroSchema,
  ProtobufSchema,
  type ResolvedReference,
  type Schema,
  type SchemaCodec,
  schemaFormats,
} from "@blumfeld/schemas";
import { fitsOutline, type Outline, outlineOfAnything } from "@blumfeld/schemas/outline";
import { readIndexes } from "../client/framing.ts";
import type { StoredSchema } from "../client/index.ts";
import { recordName } from "../serdes/record-names.ts";

/** The type of the rules by which a whole payload is encrypted. The broker has no key, so it cannot look into such a payload. */
const sealingRule = "ENCRYPT_PAYLOAD";

/**
 * Throws an error unless the payload is a value of the schema. `payload`: the bytes after the schema's id. `headerRest`: what follows the schema's GUID in a
 * header, or null if the id is not in a header.
 */
type Check = (payload: Buffer, headerRest: Buffer | null) => void;

export class PayloadCheck {
  /** Throws an error that names the wrong field, unless the payload is exactly one complete value of the schema with nothing after it. */
  readonly check: Check;
  /**
   * A description of valid payloads, with which a payload can be checked without being decoded. Null if only `check` can tell whether a payload is valid. For
   * Protobuf, it describes messages of the schema's first message type, without the message indexes before them.
   */
  readonly outline: Outline | null;
  readonly hasIndexes: boolean;
  readonly #schema: Schema;

  constructor(stored: StoredSchema, references: readonly ResolvedReference[]) {
    this.#schema = schemaFormats[stored.type].parse(stored.text, references, { isNew: false });
    const isSealed = stored.rules.some(({ disabled, type }) => disabled !== true && type === sealingRule);
    const { check, outline } = isSealed ? noCheck : checkOf(this.#schema);
    this.check = check;
    this.outline = outline;
    this.hasIndexes = !isSealed && this.#schema instanceof ProtobufSchema;
  }

  /**
   * The name of the payload's record type or message type. Depending on the topic's settings, the schema must be registered under a subject that contains this
   * name.
   */
  recordName(payload: Buffer, headerRest: Buffer | null): string {
    const isProtobuf = this.#schema instanceof ProtobufSchema;
    return recordName(this.#schema, isProtobuf ? readIndexes(headerRest ?? payload).indexes : []);
  }
}

interface SchemaCheck {
  readonly check: Check;
  readonly outline: Outline | null;
}

const noCheck: SchemaCheck = { check: () => {}, outline: outlineOfAnything };

function checkOf(schema: Schema): SchemaCheck {
  if (schema instanceof ProtobufSchema) return protobufCheck(schema);
  if (!(schema instanceof AvroSchema)) {
    const codec = schema.codec({ isDecodedValueChecked: true });
    return { check: (payload) => void codec.decode(payload), outline: null };
  }
  // If the whole schema is just `bytes`, serializers write the bytes alone, without their length. Any payload is then valid, so there is nothing to check.
  if (schema.root.kind === "bytes") return noCheck;
  const codec = schema.codec({ logicalTypes: false });
  return { check: (payload) => codec.check(payload), outline: codec.outline() };
}

function protobufCheck(schema: ProtobufSchema): SchemaCheck {
  const codecs = new Map<string, SchemaCodec & { readonly known: Outline | null }>();
  const codecOf = (message: string): SchemaCodec & { readonly known: Outline | null } => {
    const codec = schema.codec({ message });
    const made = { ...codec, known: codec.outline!() };
    codecs.set(message, made);
    return made;
  };
  const check: Check = (payload, headerRest) => {
    const { end, indexes } = readIndexes(headerRest ?? payload);
    const message = schema.messageName(indexes);
    const { decode, known } = codecs.get(message) ?? codecOf(message);
    const bytes = headerRest === null ? payload.subarray(end) : payload;
    if (known === null || !fitsOutline(known, bytes)) decode(bytes);
  };
  const [first] = schema.file.messages;
  return { check, outline: first === undefined ? null : codecOf(first.typeName).known };
}
