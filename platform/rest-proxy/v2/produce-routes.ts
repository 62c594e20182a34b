// The endpoints of the v2 API that produce records. One JSON body contains all records of a request, in the format that its media type names.
import { KafkaError, type Producer, type ProducerRecord, type RecordMetadata } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { answer } from "@blumfeld/service";
import { isAuthError, unprocessable } from "../base/errors.ts";
import { numberInPath } from "../base/fields.ts";
import { restLimits } from "../base/limits.ts";
import { formatOfContent, v2Type } from "../base/media-types.ts";
import { JsonReader } from "../json/json-reader.ts";
import { requestSender } from "../produce/request-sender.ts";
import { v2EncoderFor } from "../produce/v2-data.ts";
import { readV2ProduceRequest, type V2Record } from "../produce/v2-produce-request.ts";
import { V2Results } from "../produce/v2-results.ts";
import type { RestProxy } from "../proxy/rest-proxy.ts";
import type { RestCall, RestRoute } from "../proxy/route.ts";

const shared = { method: "POST", body: "bytes", request: "V2ProduceRequest", response: "V2ProduceResponse" } as const;

export const v2ProduceRoutes: readonly RestRoute[] = [
  {
    ...shared,
    path: "/topics/{topic_name}",
    name: "api.v2.produce-to-topic.produce",
    summary: "Produces records to a topic. Each has an offset or an error in the response.",
    bodyBytesMax: restLimits.produceBodyBytesMax,
    handle: (call) => produce(call, undefined),
  },
  {
    ...shared,
    path: "/topics/{topic_name}/partitions/{partition_id}",
    name: "api.v2.produce-to-partition.produce",
    summary: "Produces records to one partition.",
    bodyBytesMax: restLimits.produceBodyBytesMax,
    handle: (call) => produce(call, numberInPath(call.params.partition_id!)),
  },
];

async function produce(call: RestCall, partition: number | undefined): Promise<unknown> {
  const { headers, params, proxy, user } = call;
  const topic = params.topic_name!;
  const format = formatOfContent(headers);
  const results = new V2Results();
  const reader = new JsonReader(call.body as Buffer);
  if (reader.peek() < 0) throw unprocessable("The body is empty: records are expected");
  const pause = () => sleep(proxy.ports.timers, 0);
  const request = await readV2ProduceRequest(reader, pause);
  if (partition !== undefined && request.hasPartitions) throw unprocessable("Unrecognized field: partition");
  const parts = {
    reader,
    format,
    topic,
    schemas: proxy.schemas.of(user),
    mayWrite: proxy.mayWrite(user, topic),
  };
  const keys = await v2EncoderFor("key", request.keySchema, request.hasKeys, parts);
  const values = await v2EncoderFor("value", request.valueSchema, request.hasValues, parts);
  const encoded = () =>
    slicesOf(request.records, (record) => ({
      topic,
      key: record.key === null ? null : keys.encode(record.key),
      value: record.value === null ? null : values.encode(record.value),
      partition: partition ?? record.partition,
    }));
  const kept = await checked(encoded(), pause);
  await proxy.producers.use(user, (producer) => send(producer, kept === null ? encoded() : [kept], results, pause));
  return answerWith(proxy, results, keys.schemaId, values.schemaId);
}

type Encoded = ProducerRecord & { readonly key: Buffer | null; readonly value: Buffer | null };

interface Slice {
  readonly records: readonly Encoded[];
  readonly bytes: number;
  readonly isLast: boolean;
}

function* slicesOf(all: Iterable<V2Record>, encode: (record: V2Record) => Encoded): Generator<Slice> {
  let records: Encoded[] = [];
  let bytes = 0;
  for (const record of all) {
    if (records.length >= restLimits.sliceRecordsMax || bytes >= restLimits.sliceBytesMax) {
      yield { records, bytes, isLast: false };
      [records, bytes] = [[], 0];
    }
    const one = encode(record);
    records.push(one);
    bytes += (one.key?.length ?? 0) + (one.value?.length ?? 0);
  }
  yield { records, bytes, isLast: true };
}

/** Encodes all records, so that none is written if one is wrong. Returns them, or null if they are too many to keep. */
async function checked(slices: Iterable<Slice>, pause: () => Promise<void>): Promise<Slice | null> {
  let kept: readonly Encoded[] | null = [];
  let bytes = 0;
  for (const slice of slices) {
    bytes += slice.bytes;
    kept = kept?.concat(slice.records) ?? null;
    if (bytes > restLimits.produceBodyBytesMax || (kept?.length ?? 0) > restLimits.keptRecordsMax) kept = null;
    if (!slice.isLast) await pause();
  }
  return kept && { records: kept, bytes, isLast: true };
}

/** Sends one slice after the other. If the cluster cannot be reached for one, the rest get its error at once. */
async function send(producer: Producer, slices: Iterable<Slice>, results: V2Results, pause: () => Promise<void>) {
  let outage: KafkaError | null = null;
  for (const { isLast, records } of slices) {
    if (outage !== null) results.add(outage, records.length);
    else {
      const sent = await requestSender(producer)(records);
      for (const one of sent) results.add(one, 1);
      if (sent.every(isOutage)) outage = sent[0]!;
    }
    if (!isLast) await pause();
  }
}

const isOutage = (result: RecordMetadata | KafkaError): result is KafkaError =>
  result instanceof KafkaError && (result.retriable || result.code === "CLIENT_TIMEOUT" || isAuthError(result));

function answerWith(
  { counted, ports }: RestProxy,
  results: V2Results,
  keySchemaId: number | null,
  valueSchemaId: number | null,
): unknown {
  const { refusedCount, status, storedCount } = results;
  counted.stored.add(storedCount);
  if (refusedCount > 0) counted.refused.add(refusedCount);
  const pieces = results.pieces(keySchemaId, valueSchemaId);
  const streamed = async function* () {
    for (const piece of pieces) {
      yield piece;
      await sleep(ports.timers, 0);
    }
  };
  const body = storedCount + refusedCount > restLimits.keptRecordsMax ? streamed() : Buffer.concat([...pieces]);
  return answer({ status, headers: { "content-type": v2Type }, body });
}
