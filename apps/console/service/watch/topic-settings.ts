// Reads the settings of all topics. Brokers only answer with all settings of a topic, so a few topics are asked for at a time, and only the values that
// somebody has set are kept.
import type { Admin } from "@blumfeld/client";
import type { ByteReader } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";

export type Values = Readonly<Record<string, string | null>>;

export interface TopicSettings {
  /** How long records are kept; -1: forever, as in topics that are only compacted. */
  readonly keptMs: number | null;
  readonly isCompacted: boolean | null;
  /** The settings that were set for the topic itself, with their values. */
  readonly own: Values;
}

const topicsPerRequestMax = 25;
/** The numbers in Kafka's DescribeConfigs that stand for a topic, and for a value that was set for the topic itself. */
const topicType = 2;
const ownSource = 1;
/** The newest version of DescribeConfigs that `SettingsReader` can read. */
const readVersionMax = 4;
const flexibleVersionMin = 4;

/** Calls `take` with the settings of each topic. Leaves out topics that were deleted meanwhile, and those whose settings the user may not see. */
export async function readTopicSettings(
  admin: Admin,
  names: readonly string[],
  take: (name: string, settings: TopicSettings) => void,
): Promise<void> {
  const answers = new SettingsReader(take);
  for (let at = 0; at < names.length; at += topicsPerRequestMax) {
    const resources = names
      .slice(at, at + topicsPerRequestMax)
      .map((resourceName) => ({ resourceType: topicType, resourceName, configurationKeys: null }));
    await admin.request(
      "any",
      ApiKey.DescribeConfigs,
      { resources },
      {
        versionMax: readVersionMax,
        readAnswer: (reader, version) => ({ throttleTimeMs: answers.read(reader, version), results: [] }),
      },
    );
  }
}

/** Reads answers to DescribeConfigs. Most topics have the same settings as the topic before them, so their bytes are only compared and not decoded. */
export class SettingsReader {
  readonly #take: (name: string, settings: TopicSettings) => void;
  /** Topics with equal settings share one object. */
  readonly #shared = new Map<string, TopicSettings>();
  #last: { readonly version: number; readonly bytes: Buffer; readonly settings: TopicSettings } | null = null;

  constructor(take: (name: string, settings: TopicSettings) => void) {
    this.#take = take;
  }

  /** Reads the body of an answer. Returns its throttle time. */
  read(reader: ByteReader, version: number): number {
    const throttleTimeMs = reader.int32();
    for (let left = countIn(reader, version); left > 0; left--) {
      const errorCode = reader.int16();
      textIn(reader, version);
      reader.int8();
      const name = textIn(reader, version)!;
      const settings = this.#settingsIn(reader, version);
      skipTags(reader, version);
      if (errorCode === ErrorCode.NONE) this.#take(name, settings);
    }
    return throttleTimeMs;
  }

  #settingsIn(reader: ByteReader, version: number): TopicSettings {
    const { buffer, position } = reader;
    const last = this.#last;
    if (last?.version === version && last.bytes.length <= reader.rest) {
      if (reader.view(last.bytes.length).equals(last.bytes)) return last.settings;
      reader.position = position;
    }
    const decoded = decodeSettings(reader, version);
    const key = JSON.stringify(decoded);
    const settings = this.#shared.get(key) ?? decoded;
    this.#shared.set(key, settings);
    this.#last = { version, bytes: Buffer.from(buffer.subarray(position, reader.position)), settings };
    return settings;
  }
}

/** Reads the list of one topic's settings. */
function decodeSettings(reader: ByteReader, version: number): TopicSettings {
  const own: [string, string | null][] = [];
  let kept: string | null = null;
  let policy: string | null = null;
  for (let left = countIn(reader, version); left > 0; left--) {
    const name = textIn(reader, version)!;
    const value = textIn(reader, version);
    reader.bool();
    if (reader.int8() === ownSource) own.push([name, value]);
    reader.bool();
    for (let synonyms = countIn(reader, version); synonyms > 0; synonyms--) {
      textIn(reader, version);
      textIn(reader, version);
      reader.int8();
      skipTags(reader, version);
    }
    if (version >= 3) {
      // The setting's type and its documentation.
      reader.int8();
      textIn(reader, version);
    }
    skipTags(reader, version);
    if (name === "retention.ms") kept = value;
    if (name === "cleanup.policy") policy = value;
  }
  return {
    keptMs: policy?.includes("delete") === false ? -1 : kept === null ? null : Number(kept),
    isCompacted: policy === null ? null : policy.includes("compact"),
    own: Object.fromEntries(own),
  };
}

const countIn = (reader: ByteReader, version: number): number =>
  version >= flexibleVersionMin ? reader.compactArrayCount(1) : reader.arrayCount(1);

const textIn = (reader: ByteReader, version: number): string | null =>
  version >= flexibleVersionMin ? reader.compactNullableString() : reader.nullableString();

function skipTags(reader: ByteReader, version: number): void {
  if (version >= flexibleVersionMin) reader.skipTaggedFields();
}
