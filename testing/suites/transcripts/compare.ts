// Compares two responses to one request field by field. Values that differ between runs of Kafka itself are listed here with the reason. Everything else must
// be equal, texts included.
import { listRecords } from "./records.ts";
import { fieldKinds, type ValueTable } from "./values.ts";

export interface Difference {
  /** The place of the differing value in the response, such as `topics[0].partitions[1].errorCode`. */
  readonly path: string;
  readonly recorded: string;
  readonly ours: string;
}

/** Fields whose values differ from broker to broker. Only the sign must be the same, because -1 means that there is no value. */
const signOnly: ReadonlySet<string> = new Set([
  // Offsets and epochs of the metadata log, which are different in each cluster.
  "finalizedFeaturesEpoch",
  "brokerEpoch",
  "logEndOffset",
  "DescribeQuorum.leaderEpoch",
  "DescribeQuorum.highWatermark",
  // Times, which are different in each run.
  "logAppendTimeMs",
  "lastTimestamp",
  "lastFetchTimestamp",
  "lastCaughtUpTimestamp",
  "issueTimestampMs",
  "expiryTimestampMs",
  "maxTimestampMs",
  "transactionStartTimeMs",
  "transactionTimeoutMs",
  // Sizes on the disk. They depend on how the records were batched, so only their sign is compared.
  "totalBytes",
  "usableBytes",
  "partitionSize",
]);

/** Texts for people, which each broker words differently. Only null, empty and non-empty are distinguished. */
const anyText: ReadonlySet<string> = new Set([
  "errorMessage",
  "batchIndexErrorMessage",
  "documentation",
  "logDir",
  "hmac",
  "salt",
]);

/** Fields that identify the elements of an array whose order comes from a hash map. */
const identityFields = [
  "topicId",
  "name",
  "topic",
  "topicName",
  "resourceName",
  "configName",
  "groupId",
  "transactionalId",
  "apiKey",
  "memberId",
  "nodeId",
  "brokerId",
  "partitionIndex",
  "partitionId",
  "partition",
  "index",
  "errorCode",
] as const;
/** Arrays whose elements must also be in the same order. */
const ordered: ReadonlySet<string> = new Set(["replicaNodes", "isrNodes", "replicas", "requestedMetrics", "synonyms"]);

export class Comparison {
  readonly differences: Difference[] = [];
  /** How many values were compared. */
  fields = 0;
  private readonly api: string;
  private readonly values: ValueTable;

  constructor(api: string, values: ValueTable) {
    this.api = api;
    this.values = values;
  }

  compare(path: string, name: string, recorded: unknown, ours: unknown): void {
    const kind = fieldKinds[name];
    if (!isStruct(recorded) && !Array.isArray(recorded)) this.fields++;
    if (kind !== undefined && typeof recorded !== "object") {
      if (!this.values.bind(kind, recorded, ours)) this.differ(path, this.values.ours(kind, recorded), ours);
      return;
    }
    if (signOnly.has(name) || signOnly.has(`${this.api}.${name}`)) {
      if (signOf(recorded) !== signOf(ours)) this.differ(path, recorded, ours);
      return;
    }
    if (anyText.has(name)) {
      if (textKindOf(recorded) !== textKindOf(ours)) this.differ(path, recorded, ours);
      return;
    }
    if (name === "records") return this.compareRecords(path, recorded, ours);
    if (Buffer.isBuffer(recorded) && Buffer.isBuffer(ours)) {
      if (!recorded.equals(ours)) this.differ(path, recorded.toString("hex"), ours.toString("hex"));
      return;
    }
    if (Array.isArray(recorded) && Array.isArray(ours)) return this.compareArrays(path, name, recorded, ours);
    if (isStruct(recorded) && isStruct(ours)) {
      for (const field of Object.keys(recorded)) this.compare(`${path}.${field}`, field, recorded[field], ours[field]);
      return;
    }
    if (recorded !== ours) this.differ(path, recorded, ours);
  }

  private compareRecords(path: string, recorded: unknown, ours: unknown): void {
    const one = listOf(recorded);
    const other = listOf(ours);
    for (let i = 0; i < Math.max(one.length, other.length); i++) {
      if (one[i] !== other[i]) this.differ(`${path}[${i}]`, one[i], other[i]);
    }
  }

  private compareArrays(path: string, name: string, recorded: readonly unknown[], ours: readonly unknown[]): void {
    if (ordered.has(name) || !recorded.every(isStruct) || !ours.every(isStruct)) {
      if (recorded.length !== ours.length) return this.differ(path, recorded, ours);
      recorded.forEach((each, i) => void this.compare(`${path}[${i}]`, "", each, ours[i]));
      return;
    }
    // Elements with the same identity, such as the same topic name, are compared with each other. Those without a counterpart are reported as missing or as
    // additional.
    const left = new Map(ours.map((each) => [each, this.identity(each, false)]));
    const unmatched: unknown[] = [];
    recorded.forEach((each, i) => {
      const identity = this.identity(each, true);
      const match = [...left].find(([, other]) => other === identity)?.[0];
      if (match === undefined) {
        unmatched.push(each);
        return;
      }
      left.delete(match);
      this.compare(`${path}[${i}]`, "", each, match);
    });
    const rest = [...left.keys()];
    for (const each of unmatched) {
      const other = rest.shift();
      if (other === undefined) this.differ(`${path}[]`, each, undefined);
      else this.compare(`${path}[]`, "", each, other);
    }
    for (const each of rest) this.differ(`${path}[]`, undefined, each);
  }

  private identity(value: Readonly<Record<string, unknown>>, isRecorded: boolean): string {
    const parts: string[] = [];
    for (const field of identityFields) {
      const one = value[field];
      if (one === undefined || typeof one === "object") continue;
      const kind = fieldKinds[field];
      parts.push(`${field}=${String(kind !== undefined && isRecorded ? this.values.ours(kind, one) : one)}`);
    }
    return parts.join(" ");
  }

  private differ(path: string, recorded: unknown, ours: unknown): void {
    this.differences.push({ path: path.replace(/^\./, ""), recorded: formatValue(recorded), ours: formatValue(ours) });
  }
}

function listOf(records: unknown): string[] {
  if (records === null || records === undefined) return [];
  const bytes = Buffer.isBuffer(records) ? records : Buffer.concat(records as Buffer[]);
  return listRecords(bytes);
}

export function isStruct(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !Buffer.isBuffer(value);
}

function signOf(value: unknown): number | null {
  if (typeof value === "bigint") return value < 0n ? -1 : 1;
  if (typeof value === "number") return value < 0 ? -1 : 1;
  return null;
}

function textKindOf(value: unknown): string {
  return value === null ? "none" : value === "" ? "empty" : typeof value;
}

const textLengthMax = 400;

function formatValue(value: unknown): string {
  const text =
    JSON.stringify(value, (_key, each: unknown) => (typeof each === "bigint" ? `${each}n` : each)) ?? "nothing";
  return text.length > textLengthMax ? `${text.slice(0, textLengthMax)}…` : text;
}
