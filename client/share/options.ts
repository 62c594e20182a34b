// The share consumer's settings: Kafka's names in camel case with their units, and Kafka's defaults.

import { clientError } from "../base/errors.ts";
import { type ClientOptions, checkedNumber, checkOptionNames } from "../connection/options.ts";

/** The settings of a share consumer. */
export interface ShareConsumerOptions extends ClientOptions {
  /** The share group. Its members read the same partitions; each record goes to one member at a time. */
  readonly groupId: string;
  /**
   * "implicit" (default): a message is accepted when you ask for the next one. "explicit": call `accept`, `release` or `reject` on each message. If you call
   * none of them, the message's acquisition lock expires and another member gets the message.
   */
  readonly acknowledgement?: "implicit" | "explicit";
  /**
   * Where a new group starts. It is stored as the group's setting share.auto.offset.reset, which needs the permission
   * AlterConfigs on the group. Default: that setting, and without it "latest", with a warning if records are passed over.
   */
  readonly autoOffsetReset?: "earliest" | "latest" | { readonly byDurationMs: number };
  /**
   * It is stored as the group's setting share.isolation.level. Default: that setting. Without it, `run` stores
   * "read_committed", and loops read uncommitted records.
   */
  readonly isolationLevel?: "read_committed" | "read_uncommitted";
  /** Called for each acknowledgement that was sent, with the brokers' answer. */
  readonly onAcknowledged?: (outcome: AcknowledgementOutcome) => void;
  /** The most messages that `poll` returns. Also the most records that a fetch asks for: see `acquireMode`. Default 500. */
  readonly pollRecordsMax?: number;
  /**
   * "batch-optimized" (the default of loops) acquires whole batches, so the last one may exceed pollRecordsMax.
   * "record-limit" (the default of `run`) never acquires more, and `run` asks only for what it can start soon.
   */
  readonly acquireMode?: "batch-optimized" | "record-limit";
  /** The broker answers a fetch when it has this many bytes, or after fetchWaitMsMax. Default 1. */
  readonly fetchBytesMin?: number;
  /** How long the broker waits for `fetchBytesMin`. Default 500. */
  readonly fetchWaitMsMax?: number;
  /** The most bytes in a fetch answer. Default 50 MiB. */
  readonly fetchBytesMax?: number;
  /** Whether batches with a wrong checksum are refused. Default true. */
  readonly checkCrcs?: boolean;
  /** The largest size of a decompressed batch. Default 128 MiB. */
  readonly decompressedBytesMax?: number;
  readonly rack?: string;
}

const shareOptionNames: Readonly<Record<Exclude<keyof ShareConsumerOptions, keyof ClientOptions>, true>> = {
  groupId: true,
  acknowledgement: true,
  autoOffsetReset: true,
  isolationLevel: true,
  onAcknowledged: true,
  pollRecordsMax: true,
  acquireMode: true,
  fetchBytesMin: true,
  fetchWaitMsMax: true,
  fetchBytesMax: true,
  checkCrcs: true,
  decompressedBytesMax: true,
  rack: true,
};

/** The brokers' answer to acknowledgements. */
export interface AcknowledgementOutcome {
  readonly topic: string;
  readonly partition: number;
  readonly offsets: readonly number[];
  /**
   * Why the brokers refused the acknowledgements; null if they accepted them. INVALID_RECORD_STATE: the acquisition lock had expired, and another member may
   * have the records by now.
   */
  readonly error: Error | null;
}

export interface ResolvedShareOptions {
  readonly groupId: string;
  readonly isImplicit: boolean;
  readonly onAcknowledged: (outcome: AcknowledgementOutcome) => void;
  readonly pollRecordsMax: number;
  /** The option `acquireMode` as the number that requests contain. */
  readonly acquireMode: number;
  /** Whether `run` asks only for the records that it can start soon. */
  readonly isPaced: boolean;
  /** The settings of the group that the options ask for. */
  readonly groupSettings: ReadonlyMap<string, string>;
  readonly fetchBytesMin: number;
  readonly fetchWaitMsMax: number;
  readonly fetchBytesMax: number;
  readonly checkCrcs: boolean;
  readonly decompressedBytesMax: number;
  readonly rack: string | null;
}

export const startSetting = "share.auto.offset.reset";
export const isolationSetting = "share.isolation.level";

const int32Max = 0x7fff_ffff;
const mebibyte = 1024 * 1024;

function oneOf<Value extends string>(name: string, value: Value | undefined, values: readonly Value[]): Value {
  if (value === undefined) return values[0]!;
  if (!values.includes(value))
    throw clientError("CLIENT_INVALID_OPTION", `${name}=${value} is not ${values.join(" or ")}`);
  return value;
}

function groupSettingsOf({ autoOffsetReset: start, isolationLevel }: ShareConsumerOptions): Map<string, string> {
  const settings = new Map<string, string>();
  if (typeof start === "object" && start !== null) {
    const durationMs = checkedNumber("autoOffsetReset.byDurationMs", start.byDurationMs ?? Number.NaN, 0, 0);
    settings.set(startSetting, `by_duration:PT${durationMs / 1000}S`);
  } else if (start !== undefined) settings.set(startSetting, oneOf("autoOffsetReset", start, ["earliest", "latest"]));
  if (isolationLevel !== undefined)
    settings.set(isolationSetting, oneOf("isolationLevel", isolationLevel, ["read_committed", "read_uncommitted"]));
  return settings;
}

export function resolveShareOptions(options: ShareConsumerOptions): ResolvedShareOptions {
  checkOptionNames(options, shareOptionNames);
  const { groupId } = options;
  if (typeof groupId !== "string" || groupId === "") throw clientError("CLIENT_INVALID_OPTION", "groupId is empty");
  const number = (
    name: "pollRecordsMax" | "fetchBytesMin" | "fetchWaitMsMax" | "fetchBytesMax" | "decompressedBytesMax",
    fallback: number,
    minimum: number,
  ): number => checkedNumber(name, options[name], fallback, minimum, int32Max);
  return {
    groupId,
    isImplicit: oneOf("acknowledgement", options.acknowledgement, ["implicit", "explicit"]) === "implicit",
    onAcknowledged: options.onAcknowledged ?? (() => {}),
    pollRecordsMax: number("pollRecordsMax", 500, 1),
    acquireMode:
      oneOf("acquireMode", options.acquireMode, ["batch-optimized", "record-limit"]) === "record-limit" ? 1 : 0,
    isPaced: options.acquireMode !== "batch-optimized",
    groupSettings: groupSettingsOf(options),
    fetchBytesMin: number("fetchBytesMin", 1, 0),
    fetchWaitMsMax: number("fetchWaitMsMax", 500, 0),
    fetchBytesMax: number("fetchBytesMax", 50 * mebibyte, 1),
    checkCrcs: options.checkCrcs ?? true,
    decompressedBytesMax: number("decompressedBytesMax", 128 * mebibyte, 1),
    rack: options.rack ?? null,
  };
}
