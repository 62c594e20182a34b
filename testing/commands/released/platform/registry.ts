// What the Schema Registry stores in `_schemas`: schemas of each type, references, deleted subjects, settings and
// modes.
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "./site.ts";

const record = (name: string, ...fields: readonly object[]): string => JSON.stringify({ type: "record", name, fields });
const id = { name: "id", type: "long" };
const note = { name: "note", type: "string", default: "größer" };
const reference = (name: string, subject: string) => ({ references: [{ name, subject, version: 1 }] });
const proto = (text: string) => ({ schemaType: "PROTOBUF", schema: `syntax = "proto3"; ${text}` });
const json = (schema: object) => ({ schemaType: "JSON", schema: JSON.stringify(schema) });

const schemas: readonly (readonly [subject: string, body: object])[] = [
  ["avro-part", { schema: record("Part", id, { name: "weight", type: "double", default: 1e21 }) }],
  ["avro", { schema: record("Whole", { name: "part", type: "Part" }), ...reference("Part", "avro-part") }],
  ["proto-part", proto("message Part { int64 id = 1; map<string, string> tags = 2; }")],
  ["proto", { ...proto('import "p.proto"; message Whole { Part part = 1; }'), ...reference("p.proto", "proto-part") }],
  ["json-part", json({ type: "object", properties: { price: { type: "number", multipleOf: 0.01 } } })],
  ["json", { ...json({ properties: { part: { $ref: "p.json" } } }), ...reference("p.json", "json-part") }],
  ["evolving", { schema: record("Evolving", id) }],
  ["evolving", { schema: record("Evolving", id, note), metadata: { properties: { owner: "billing" } } }],
  ["deleted", { schema: record("Deleted", id) }],
  ["frozen", { schema: record("Frozen", id) }],
  [":.other:avro", { schema: record("InContext", id) }],
  ["purged", { schema: record("Purged", id) }],
];
const subjects = [...new Set(schemas.map(([subject]) => subject)), "imported"];
const importedId = 500;

const changes: readonly (readonly [method: string, path: string, body?: object])[] = [
  ["DELETE", "/subjects/evolving/versions/1"],
  ["DELETE", "/subjects/deleted"],
  ["DELETE", "/subjects/purged"],
  ["DELETE", "/subjects/purged?permanent=true"],
  ["PUT", "/config", { compatibility: "BACKWARD_TRANSITIVE" }],
  ["PUT", "/config/evolving", { compatibility: "FULL" }],
  ["PUT", "/mode/frozen", { mode: "READONLY" }],
  ["PUT", "/mode/imported", { mode: "IMPORT" }],
  ["POST", "/subjects/imported/versions", { schema: record("Imported", id), id: importedId, version: 7 }],
];

async function read(site: Site): Promise<string[]> {
  const lines: string[] = [];
  const get = async (path: string): Promise<string> => {
    const { status, text } = await site.ask("registry", "GET", path);
    lines.push(`${path}: ${status} ${status === 200 ? text : JSON.parse(text).error_code}`);
    return status === 200 ? text : "[]";
  };
  for (const path of ["/config", "/mode", "/contexts"]) await get(path);
  for (const subject of subjects) {
    for (const path of [`/config/${subject}`, `/mode/${subject}`, `/subjects/${subject}/versions`]) await get(path);
    for (const version of JSON.parse(await get(`/subjects/${subject}/versions?deleted=true`)) as number[]) {
      await get(`/subjects/${subject}/versions/${version}?deleted=true`);
      await get(`/subjects/${subject}/versions/${version}/referencedby`);
    }
  }
  // Looking a schema up by its text shows that the registry still takes the stored schema for the same one.
  for (const [subject, body] of schemas) {
    const { status, text } = await site.ask("registry", "POST", `/subjects/${subject}?deleted=true`, body);
    lines.push(`look-up in ${subject}: ${status} ${JSON.parse(text).id}`);
  }
  return lines;
}

export const storedSchemas: Stored = {
  name: "_schemas",
  async fill(site) {
    await site.startService("registry");
    for (const [subject, body] of schemas) await site.call("registry", "POST", `/subjects/${subject}/versions`, body);
    for (const [method, path, body] of changes) await site.call("registry", method, path, body);
    return read(site);
  },
  async resume(site, before) {
    await site.startService("registry");
    const wrong = differencesOf(before, await read(site));
    const register = async (subject: string, schema: string): Promise<string> => {
      const { status, text } = await site.ask("registry", "POST", `/subjects/${subject}/versions`, { schema });
      return status === 200 ? `${subject}: a new id: ${JSON.parse(text).id > importedId}` : `${subject}: ${status}`;
    };
    const outcomes = [
      // Only the subject's own level, FULL, refuses a schema that lacks a field without a default.
      await register("evolving", record("Evolving", note)),
      await register("evolving", record("Evolving", id, note, { ...note, name: "more" })),
      await register("frozen", record("Frozen", id, note)),
    ];
    return [...wrong, ...differencesOf(["evolving: 409", "evolving: a new id: true", "frozen: 422"], outcomes)];
  },
  async damage(site) {
    await site.erase("_schemas", /"SCHEMA".*"deleted"|"MODE".*"frozen"/);
    return [/subjects\/deleted/, /frozen: 422/];
  },
};
