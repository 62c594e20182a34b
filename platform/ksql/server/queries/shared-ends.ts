// Looks up the ends of all queries' topics together, so that an idle query needs no requests of its own for its marks.
import type { Admin } from "@blumfeld/client";
import { type Clock, groupBy, type Logger } from "@blumfeld/core/base";
import type { InputVersion } from "@blumfeld/streams";

export interface SharedEndsOptions {
  readonly admin: Pick<Admin, "describeTopics" | "findOffsets">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "debug">;
}

interface Lookup {
  readonly timeMs: number;
  readonly expiresMs: number;
  /** The id and the end offsets of each topic of which all are known. */
  readonly versions: Promise<ReadonlyMap<string, readonly string[]>>;
}

const ageMsMax = 2500;
const timeoutMs = 2000;
/** A topic that no query has asked about for this long is left out. */
const wantedMsMax = 30_000;

export class SharedEnds {
  readonly #options: SharedEndsOptions;
  readonly #wantedMs = new Map<string, number>();
  #lookup: Lookup | null = null;

  constructor(options: SharedEndsOptions) {
    this.#options = options;
  }

  /** Null if a topic is not known, as when only the query's owner may describe it. The query then asks by itself. */
  readonly versionOf = async (topics: readonly string[]): Promise<InputVersion | null> => {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const topic of topics) this.#wantedMs.set(topic, nowMs);
    if (this.#lookup === null || nowMs >= this.#lookup.expiresMs) {
      for (const [topic, wantedMs] of this.#wantedMs) if (nowMs - wantedMs > wantedMsMax) this.#wantedMs.delete(topic);
      this.#lookup = { timeMs: clock.wallMs(), expiresMs: nowMs + ageMsMax, versions: this.#lookUp() };
    }
    const { timeMs, versions } = this.#lookup;
    const known = await versions;
    const found = topics.flatMap((topic) => known.get(topic));
    return found.includes(undefined) ? null : { timeMs, version: found.join(), partitionCount: found.length };
  };

  async #lookUp(): Promise<ReadonlyMap<string, readonly string[]>> {
    const { admin, logger } = this.#options;
    const versions = new Map<string, readonly string[]>();
    try {
      const described = await admin.describeTopics([...this.#wantedMs.keys()], { timeoutMs });
      const requests = described.flatMap(({ name: topic, partitions }) =>
        partitions.map(({ partition }) => ({ topic, partition, spec: "latest" as const })),
      );
      const found = groupBy(await admin.findOffsets(requests, { timeoutMs }), ({ topic }) => topic);
      for (const { id, name } of described) {
        const ends = found.get(name);
        if (ends?.every(({ error }) => error === null))
          versions.set(
            name,
            ends.map(({ offset }) => `${id}:${offset}`),
          );
      }
    } catch (err) {
      logger.debug({ err }, "each query looks up the ends of its topics by itself");
    }
    return versions;
  }
}
