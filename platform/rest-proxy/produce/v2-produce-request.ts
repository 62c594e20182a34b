// Reads the body of a v2 produce request: `{"records":[{"key","value","partition"}],"key_schema","key_schema_id","value_schema","value_schema_id"}`. Only the
// places of keys and values in the body are noted at first, because the schemas may come after the records. If a JSON object has the same field twice, the last
// one counts.
import { unprocessable } from "../base/errors.ts";
import { restLimits } from "../base/limits.ts";
import type { JsonPlace, JsonReader } from "../json/json-reader.ts";

export interface V2Record {
  key: JsonPlace | null;
  value: JsonPlace | null;
  partition: number | undefined;
}

export interface V2Schema {
  text: string | null;
  id: number | null;
}

export interface V2ProduceRequest {
  /** The records. Only the first ones are kept in memory; each iteration reads the others from the body again. */
  readonly records: Iterable<V2Record>;
  readonly hasKeys: boolean;
  readonly hasValues: boolean;
  readonly hasPartitions: boolean;
  readonly keySchema: V2Schema;
  readonly valueSchema: V2Schema;
}

type RecordList = Omit<V2ProduceRequest, "keySchema" | "valueSchema">;

/**
 * Rejects with a JsonProblem if the body is not JSON, and with an HttpError 422 if it is not a produce request.
 * `pause` lets other requests run; it is awaited after each slice of a large body.
 */
export async function readV2ProduceRequest(reader: JsonReader, pause: () => Promise<void>): Promise<V2ProduceRequest> {
  let list: RecordList | null = null;
  const keySchema: V2Schema = { text: null, id: null };
  const valueSchema: V2Schema = { text: null, id: null };
  let count = 0;
  for (let hasMember = reader.firstMember(); hasMember; hasMember = reader.nextMember()) {
    const name = reader.key();
    if (name === "records") list = reader.takeNull() ? null : await readRecords(reader, pause);
    else if (name === "key_schema") keySchema.text = reader.takeNull() ? null : reader.string();
    else if (name === "key_schema_id") keySchema.id = reader.takeNull() ? null : reader.integer();
    else if (name === "value_schema") valueSchema.text = reader.takeNull() ? null : reader.string();
    else if (name === "value_schema_id") valueSchema.id = reader.takeNull() ? null : reader.integer();
    else throw unknownV2Field(name);
    if (++count % restLimits.sliceRecordsMax === 0) await pause();
  }
  reader.end();
  if (list === null) throw unprocessable("records may not be empty");
  const { hasKeys, hasPartitions, hasValues, records } = list;
  return { records, hasKeys, hasValues, hasPartitions, keySchema, valueSchema };
}

/** Checks the list of records. Null if it is empty. */
async function readRecords(reader: JsonReader, pause: () => Promise<void>): Promise<RecordList | null> {
  const kept: V2Record[] = [];
  let hasKeys = false;
  let hasValues = false;
  let hasPartitions = false;
  let count = 0;
  let restAt = 0;
  for (let hasItem = reader.firstItem(); hasItem; hasItem = reader.nextItem()) {
    if (count === restLimits.keptRecordsMax) restAt = reader.at;
    const record = readRecord(reader);
    if (count < restLimits.keptRecordsMax) kept.push(record);
    hasKeys ||= record.key !== null;
    hasValues ||= record.value !== null;
    hasPartitions ||= record.partition !== undefined;
    if (++count % restLimits.sliceRecordsMax === 0) await pause();
  }
  const records = restAt === 0 ? kept : { [Symbol.iterator]: () => withRest(kept, reader, restAt) };
  return count === 0 ? null : { records, hasKeys, hasValues, hasPartitions };
}

function* withRest(kept: readonly V2Record[], reader: JsonReader, restAt: number): Generator<V2Record> {
  yield* kept;
  reader.at = restAt;
  do yield readRecord(reader);
  while (reader.nextItem());
}

const unknownV2Field = (name: string): Error => unprocessable(`Unrecognized field: ${name.slice(0, 100)}`);

function readRecord(reader: JsonReader): V2Record {
  const record: V2Record = { key: null, value: null, partition: undefined };
  reader.members((name) => {
    if (name === "value") record.value = reader.takeNull() ? null : reader.place();
    else if (name === "key") record.key = reader.takeNull() ? null : reader.place();
    else if (name === "partition") record.partition = reader.takeNull() ? undefined : reader.integer();
    else throw unknownV2Field(name);
  });
  return record;
}
