// What a running application tells about its stores: their content, and where they are.
import { Admin, Consumer, type StreamsEndpoint } from "@blumfeld/client";
import { systemClock } from "@blumfeld/host/process";
import type { TopologyDefinition } from "../../topology/definition.ts";
import { clientOptionsOf, type KafkaStreamsOptions } from "../options.ts";
import type { StoreAnswer, StoreQuestion } from "../query-server.ts";
import { placeOf } from "../restore.ts";
import { StorePlaces } from "../store-places.ts";
import { StoreQueries } from "../store-queries.ts";
import { TaskParts } from "../task-parts.ts";
import type { StorePosition } from "./application-thread.ts";

/** How far a store of this instance is behind its changelog topic. */
export interface StoreLag {
  readonly store: string;
  readonly partition: number;
  readonly currentOffsetPosition: number;
  readonly endOffsetPosition: number;
  readonly offsetLag: number;
}

export class ApplicationQueries {
  readonly places: StorePlaces;
  readonly stores: StoreQueries;
  readonly #consumer: Consumer;
  readonly #admin: Admin;

  constructor(
    topology: TopologyDefinition,
    streams: KafkaStreamsOptions,
    endpoints: readonly StreamsEndpoint[],
    answer: (store: string, question: StoreQuestion) => Promise<StoreAnswer>,
  ) {
    const { applicationId, ports } = streams;
    const consumer = new Consumer(clientOptionsOf(streams));
    const admin = new Admin(clientOptionsOf(streams));
    const parts = new TaskParts({
      topology,
      applicationId,
      listTopics: (call) => admin.listTopics(call),
      clock: ports?.clock ?? systemClock,
    });
    this.#consumer = consumer;
    this.#admin = admin;
    this.places = new StorePlaces({ topology, parts, streams, consumer });
    this.places.onEndpoints(endpoints);
    this.stores = new StoreQueries({ places: this.places, answer, login: streams.queryLogin });
  }

  async lags(positions: readonly StorePosition[], signal: AbortSignal): Promise<StoreLag[]> {
    const changelogs = positions.map(({ changelog }) => changelog);
    const ends = await this.#consumer.endOffsets(changelogs, { signal });
    const offsets = new Map(ends.map((end) => [placeOf(end), end.offset]));
    return positions.map(({ changelog, offset, store }) => {
      const endOffsetPosition = offsets.get(placeOf(changelog))!;
      const currentOffsetPosition = Math.min(offset ?? endOffsetPosition, endOffsetPosition);
      const offsetLag = endOffsetPosition - currentOffsetPosition;
      return { store, partition: changelog.partition, currentOffsetPosition, endOffsetPosition, offsetLag };
    });
  }

  async close(): Promise<void> {
    await Promise.all([this.#consumer.close(), this.#admin.close()]);
  }
}
