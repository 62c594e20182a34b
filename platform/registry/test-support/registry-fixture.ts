// A registry in memory for tests. Requests go through the routes, and the records that they write are encoded, decoded and applied to the state.
import { avroFormat, finish, type Schema, type SchemaFormat, type SchemaType } from "@blumfeld/schemas";
import { type Registry, type RegistryRules, writtenRecords } from "../decisions/registry.ts";
import { isSteps } from "../decisions/steps.ts";
import { readKeyRecord, writeKeyRecord } from "../keys/key-record.ts";
import { KeyState } from "../keys/key-state.ts";
import { RegistryError } from "../refusals.ts";
import { Call, PlainText, registryRoutes } from "../routes/index.ts";
import { type KeyAndValue, readRecord, writeRecord } from "../state/record-codec.ts";
import { RegistryState } from "../state/registry-state.ts";
import { SchemaLibrary } from "../state/schema-library.ts";
import { normalContext } from "../state/subject.ts";
import { RouteTable } from "./route-table.ts";

/** A schema format that accepts any text, for tests that are not about formats. */
function anyFormat(type: SchemaType): SchemaFormat {
  const parse = (text: string): Schema => ({
    type,
    text,
    normalizedText: () => text,
    textAs: () => text,
    incompatibilitiesWith: () => [],
    fieldNames: () => [],
    taggedParts: () => [],
    codec() {
      throw new Error("this fixture has no codecs");
    },
  });
  return { type, parse };
}

const table = new RouteTable(registryRoutes);

export interface Answered {
  readonly status: number;
  readonly body: unknown;
}

export class RegistryFixture {
  readonly state = new RegistryState();
  readonly keys = new KeyState();
  /** All records that were written, in order. */
  readonly written: KeyAndValue[] = [];
  readonly #registry: Registry;

  /** `given`: the formats besides Avro whose schemas are checked. Schemas of the other formats may have any text. */
  constructor(rules: Partial<RegistryRules> = {}, given: Partial<Record<SchemaType, SchemaFormat>> = {}) {
    const formats = { AVRO: avroFormat, JSON: anyFormat("JSON"), PROTOBUF: anyFormat("PROTOBUF"), ...given };
    this.#registry = {
      state: this.state,
      keys: this.keys,
      schemas: new SchemaLibrary(this.state, formats, { parsedMax: 100 }),
      rules: {
        compatibilityLevel: "BACKWARD",
        hasMutableModes: true,
        validatesNewSchemas: true,
        validatesFields: false,
        schemaCharactersMax: 1_000_000,
        keyCountMax: 100,
        ...rules,
      },
    };
  }

  replay({ key, value }: KeyAndValue): void {
    const record = readRecord(key, value, 0);
    if (record !== null) this.state.apply(record);
  }

  ask(method: string, target: string, body: unknown = null): Answered {
    const service = { clusterId: "cluster", groupId: "schema-registry", version: "0" };
    try {
      const [path = "", search = ""] = target.split("?");
      const found = table.find(method, path, normalContext);
      if (found === null) return { status: 404, body: null };
      const query = new URLSearchParams(search);
      const call = new Call({ registry: this.#registry, service, nowMs: 0, query, body, ...found });
      const work = found.route.handle(call);
      const { answer, records } = isSteps(work) ? finish(work) : work;
      for (const record of writtenRecords(this.#registry, records)) {
        if (record.type === "kek" || record.type === "dek") {
          const { key, value } = writeKeyRecord(record);
          this.keys.apply(readKeyRecord(key, value, 0)!);
          continue;
        }
        const bytes = writeRecord(record);
        this.written.push(bytes);
        this.replay(bytes);
      }
      return { status: 200, body: answer instanceof PlainText ? answer.text : answer };
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      return { status: error.status, body: { error_code: error.code, message: error.message } };
    }
  }

  /** Registers an Avro schema, which must succeed, and returns the answer. */
  register(subject: string, schema: unknown, more: object = {}): { id: number; version: number; schema: string } {
    const { body, status } = this.ask("POST", `/subjects/${encodeURIComponent(subject)}/versions`, {
      schema: typeof schema === "string" ? schema : JSON.stringify(schema),
      ...more,
    });
    if (status !== 200) throw new Error(JSON.stringify(body));
    return body as { id: number; version: number; schema: string };
  }
}
