// Compares this project's serializers with recordings of Confluent's own clients: with the messages that these clients wrote, and with the responses that they
// got from the registry.
import type { SerdeContext } from "@blumfeld/client";
import { ProtobufSchema, type ResolvedReference } from "@blumfeld/schemas";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { avro, jsonSchema, protobuf, RegistryClient, type SchemaSerdeOptions } from "./index.ts";

interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: Pick<SchemaSerdeOptions, "schema" | "references">;
  readonly status: number;
  readonly answer: { readonly schema?: string };
}

interface Line {
  readonly client: string;
  readonly note: string;
  readonly format: "AVRO" | "JSON" | "PROTOBUF";
  readonly settings: Readonly<Record<string, unknown>>;
  readonly topic?: string | null;
  readonly field?: SerdeContext["part"] | null;
  readonly schema?: string | null;
  readonly value: unknown;
  readonly bytes?: string | null;
  readonly headers?: Readonly<Record<string, string>> | null;
  readonly calls: readonly Call[];
  readonly calls_of_reader?: readonly Call[];
  readonly read?: unknown;
  readonly error?: string;
  readonly rule_conf?: { readonly secret: string };
}

const file = "services/serdes.jsonl";
const isMissing = missingGolden(file);
const lines = goldenObjects<Line>(file)
  .map((line, index) => [`${index + 1}: ${line.client}: ${line.note}`, line] as const)
  // Leave out null values: they have no bytes and never reach a serializer.
  .filter(([, { bytes, error }]) => typeof bytes === "string" || error !== undefined);

/** A registry that returns the recorded responses, whatever the query and the body are. */
function registryOf({ calls, calls_of_reader = [], rule_conf: keys }: Line): RegistryClient {
  const answers = [...calls, ...calls_of_reader];
  const pathOf = (target: string): string => decodeURIComponent(target.split("?")[0]!);
  return new RegistryClient({
    url: "http://registry",
    keys,
    fetch: async (target, init) => {
      const path = pathOf(String(target).slice("http://registry".length));
      const answerTo = (method: string | undefined, wanted: string) =>
        answers.findLast((call) => call.method === method && pathOf(call.path) === wanted);
      // The recorded client has created the keys, and the responses to that describe them.
      if (path.startsWith("/dek-registry/"))
        return Response.json(answerTo("POST", path.replace(/\/versions\/1$|(?<=keks)\/[^/]+$/, ""))!.answer);
      // If the recording has no response to the lookup of a schema, use the response to the schema's registration.
      const found = answerTo(init?.method, path) ?? answerTo("POST", path.replace(/\/\d+$/, ""));
      return Response.json(found?.answer ?? { error_code: 404, message: path }, { status: found?.status ?? 404 });
    },
  });
}

/**
 * Converts the recorded client's settings to the options of this project's serializers. The settings have different names in Python's and JavaScript's clients.
 */
function optionsOf(line: Line): SchemaSerdeOptions {
  const setting = (python: string, javascript: string): unknown => line.settings[python] ?? line.settings[javascript];
  const strategy = String(setting("subject.name.strategy", "subjectNameStrategy") ?? "TopicName").replace(
    "Strategy",
    "",
  );
  const isRegistered = setting("auto.register.schemas", "autoRegisterSchemas") !== false;
  const other =
    setting("use.schema.id", "useSchemaId") ??
    setting("use.latest.with.metadata", "useLatestWithMetadata") ??
    (setting("use.latest.version", "useLatestVersion") === true ? "latest" : "look-up");
  const registered = line.calls.findLast((call) => call.method === "POST")?.body;
  const idPlace = String(setting("schema.id.serializer", "schemaIdSerializer") ?? "");
  return {
    registry: registryOf(line),
    // For Protobuf, the recorded text has the schema and, after it, the imports, so it is not the text of one file. Use the descriptor that the client
    // registered instead.
    schema: (line.format === "PROTOBUF" ? registered?.schema : line.schema) ?? undefined,
    references: registered?.references,
    write: isRegistered ? "register" : (other as SchemaSerdeOptions["write"]),
    subject: ({ RecordName: "record", TopicRecordName: "topic-record" } as const)[strategy] ?? "topic",
    idIn: /header/i.test(idPlace) ? "header" : "payload",
  };
}

/**
 * Returns the name of the Protobuf message type with which the line's data were written. The line does not contain this name. It is found with the message
 * indexes, which follow the schema id in the record.
 */
function messageOf(line: Line, schema: string, references: readonly ResolvedReference[]): string {
  const header = line.headers?.[`__${line.field}_schema_id`];
  const indexes = Buffer.from(header === undefined ? line.bytes!.slice(10) : header.slice(34), "hex");
  const path = indexes[0] === 0 ? [0] : [...indexes.subarray(1, 1 + indexes[0]! / 2)].map((byte) => byte / 2);
  return new ProtobufSchema(schema, references).messageName(path);
}

/**
 * In some lines of the recorded data, the reader has used another schema than the writer, but the line contains only the writer's schema. This function
 * rebuilds the reader's schema from the fields that were read. If the writer's schema lacks a field, the value that was read is the field's default, so the
 * rebuilt schema declares it as the default.
 */
function readerSchema({ format, read, schema, value }: Line): string | null | undefined {
  if (format !== "AVRO" || typeof read !== "object" || read === null || typeof schema !== "string") return schema;
  if (Object.keys(read).join() === Object.keys(Object(value)).join()) return schema;
  const record = JSON.parse(schema) as { readonly fields: readonly { readonly name: string }[] };
  const fields = Object.entries(read).map(
    ([name, member]) => record.fields.find((field) => field.name === name) ?? { name, type: "string", default: member },
  );
  return JSON.stringify({ ...record, fields });
}

async function serdeOf(line: Line) {
  const options = optionsOf(line);
  if (line.format === "AVRO") return avro<unknown>(options);
  if (line.format === "JSON") return jsonSchema<unknown>(options);
  const references = await (options.registry as RegistryClient).resolve(options.references ?? []);
  return protobuf<unknown>({ ...options, message: messageOf(line, options.schema!, references) });
}

const headersOf = (line: Line) => ({
  header: (name: string) => (line.headers?.[name] === undefined ? undefined : Buffer.from(line.headers[name], "hex")),
});

describe.skipIf(isMissing)("messages of other clients", () => {
  test.each(lines)("%s", async (_, line) => {
    const context: SerdeContext = { topic: line.topic ?? "t", part: line.field ?? "value" };
    const isKafkaJs = line.client.includes("kafkajs");
    // kafkajs's client for schema registries writes Protobuf without the indexes that name the message type. No other client can read such messages.
    if (isKafkaJs && line.format === "PROTOBUF") return;
    const serde = await serdeOf(line);
    const reader = await serdeOf({ ...line, schema: readerSchema(line) });
    if (line.error !== undefined) {
      const write = async () => {
        await serde.prepareWrite!(line.value, context);
        serde.serialize(line.value, context);
      };
      await expect(write()).rejects.toThrow(/./);
      return;
    }
    const bytes = Buffer.from(line.bytes!, "hex");
    await reader.prepareRead!(bytes, context, headersOf(line));
    const read = reader.deserialize(bytes, context, headersOf(line));
    const isBytes = typeof line.read === "string" && read instanceof Uint8Array;
    if (line.format !== "PROTOBUF")
      expect(read).toEqual(isBytes ? Buffer.from(String(line.read), "latin1") : line.read);
    if (isKafkaJs || typeof line.schema !== "string") return;
    // With a rule, the recorded client has encrypted the recorded value in place.
    const value = line.format === "PROTOBUF" || isBytes || line.rule_conf !== undefined ? read : line.value;
    await serde.prepareWrite!(value, context);
    if (line.note.includes("GCM")) {
      // Each ciphertext has a random nonce.
      expect(serde.serialize(value, context)).toHaveLength(bytes.length);
      return;
    }
    expect(Buffer.from(serde.serialize(value, context)).toString("hex")).toBe(line.bytes);
    const headers = Object.entries(serde.headers!(value, context) ?? {}).map(([name, bytes]) => [
      name,
      Buffer.from(bytes as Uint8Array).toString("hex"),
    ]);
    expect(Object.fromEntries(headers)).toEqual(line.headers ?? {});
    expect(serde.prepareWrite!(value, context)).toBeNull();
  });
});
