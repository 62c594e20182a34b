// Reports that MQTT clients have received messages which a topic no longer has, as after a forced switch or a restore.
// A gateway has no list of notices, so it adds them to those of the cluster's restores, which `blum notice` shows.
import type { ClientOptions } from "@blumfeld/client";
import type { Clock, Logger } from "@blumfeld/core/base";
import { copyNoticeRecord, copyStateTopic, NoticeStore, restoreOwner } from "@blumfeld/service/notices";
import { TableWriter } from "@blumfeld/service/topic-table";
import type { Place } from "../base/places.ts";

export class DivergedNotices {
  readonly #logger: Logger;
  readonly #store: NoticeStore;
  readonly #reported = new Set<string>();

  constructor(client: ClientOptions, clock: Clock, logger: Logger) {
    this.#logger = logger;
    this.#store = new NoticeStore(
      async (_, entries) => {
        const writer = new TableWriter({ ...client, allowAutoTopicCreation: false }, copyStateTopic);
        await writer.write(entries.map(copyNoticeRecord)).finally(() => writer.close());
      },
      { clock, logger },
    );
  }

  /** Resolves when the notice is stored, or the log has the reason why it is not. */
  async report({ partition, topic }: Place, offset: number): Promise<void> {
    const text = `MQTT subscriptions have received messages that partition ${partition} of the topic ${topic} no longer has, from offset ${offset} on. They continue with its next message.`;
    if (this.#reported.has(text)) return;
    this.#reported.add(text);
    const notice = { subject: `mqtt-diverged:${topic}-${partition}`, kind: "doubtful", text } as const;
    try {
      await this.#store.boardOf(restoreOwner).raise(notice);
    } catch (error) {
      this.#logger.warn({ topic: copyStateTopic, err: error }, "a notice could not be stored, so only this log has it");
    }
  }
}
