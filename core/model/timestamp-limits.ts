// Keeps the timestamps that work copies to new records within what their topics accept. After a fast clock is corrected,
// the stored times lie in the future, and the brokers would refuse each result until that time has come.

const aheadSetting = "message.timestamp.after.max.ms";
const typeSetting = "message.timestamp.type";
/** The default of Kafka 4, for a topic that does not exist yet. */
const aheadMsDefault = 3_600_000;
/** Clocks that differ by less than this cost no request. */
const skewMsMax = 1000;
const limitAgeMsMax = 60_000;
const warningIntervalMs = 3_600_000;

interface DescribedTopic {
  readonly error: { readonly retriable: boolean; readonly code: string } | null;
  readonly entries: readonly { readonly name: string; readonly value: string | null }[];
}

/** The call of the client's `Admin` that `topicAheadMsMax` needs. */
export interface TopicSettingsAdmin {
  describeConfigs(
    resources: { type: "topic"; name: string }[],
    options: { keys: string[] },
  ): Promise<readonly DescribedTopic[]>;
}

/** How far the timestamp of a record for this topic may be ahead of the clock. */
export async function topicAheadMsMax(admin: TopicSettingsAdmin, topic: string): Promise<number> {
  const keys = [aheadSetting, typeSetting];
  const { entries, error } = (await admin.describeConfigs([{ type: "topic", name: topic }], { keys }))[0]!;
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return aheadMsDefault;
  if (error?.retriable) throw error;
  // A guess could replace valid times. If the user may not read the limit, the brokers accept or refuse the record.
  if (error !== null) return Infinity;
  const settingOf = (setting: string) => entries.find(({ name }) => name === setting)?.value;
  return settingOf(typeSetting) === "LogAppendTime" ? Infinity : Number(settingOf(aheadSetting) ?? Infinity);
}

export interface TimestampLimitsOptions {
  readonly aheadMsMaxOf: (topic: string) => Promise<number>;
  readonly wallMs: () => number;
  /** The record waits for this, so that a notice is stored first. */
  readonly warn: (message: string) => Promise<void> | void;
}

export class TimestampLimits {
  readonly #options: TimestampLimitsOptions;
  readonly #limits = new Map<string, number>();
  #clearedMs = -Infinity;
  #warnedMs = -Infinity;

  constructor(options: TimestampLimitsOptions) {
    this.#options = options;
  }

  /** Whether a topic might refuse one of these records. If not, they need no call of `accepted`. */
  isAnyAhead(records: readonly { readonly timestamp?: number | null | undefined }[]): boolean {
    const latestMs = this.#options.wallMs() + skewMsMax;
    return records.some(({ timestamp }) => (timestamp ?? 0) > latestMs);
  }

  /** Resolves with the timestamp if the topic accepts it, and otherwise with the present time. */
  async accepted(topic: string, timestamp: number): Promise<number> {
    const nowMs = Math.floor(this.#options.wallMs());
    if (timestamp <= nowMs + skewMsMax) return timestamp;
    const aheadMsMax = await this.#limitOf(topic, nowMs);
    if (timestamp <= nowMs + aheadMsMax) return timestamp;
    if (Math.abs(nowMs - this.#warnedMs) >= warningIntervalMs) {
      await this.#options.warn(
        `the timestamp ${timestamp} of a record for ${topic} is more than ${aheadMsMax} ms ahead of the clock, so such records are written with the present time; check the clocks of this machine and of the producers, or raise the topic's ${aheadSetting}`,
      );
      this.#warnedMs = nowMs;
    }
    return nowMs;
  }

  async #limitOf(topic: string, nowMs: number): Promise<number> {
    if (Math.abs(nowMs - this.#clearedMs) >= limitAgeMsMax) {
      this.#limits.clear();
      this.#clearedMs = nowMs;
    }
    const limit = this.#limits.get(topic) ?? (await this.#options.aheadMsMaxOf(topic));
    this.#limits.set(topic, limit);
    return limit;
  }
}

/** The notice for the warning of `TimestampLimits`. */
export const replacedTimesNotice = (warning: string) =>
  ({ subject: "replaced-times", kind: "doubtful", text: `Times were replaced: ${warning}.` }) as const;
