// Reads the topic `_standby`, with the permissions of whoever asks.
//
// That compacted topic has the status and the warnings of standbys and backups. A key is `KIND/NAME`, a value is JSON,
// and `tables` has a map for each kind.
import { type Admin, KafkaError } from "@blumfeld/client";
import { OneAtATime } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock } from "@blumfeld/host/process";
import { copyNoticeKey, copyNoticeRecord, NoticeStore, type NoticeStoreOptions } from "@blumfeld/service/notices";
import { readTable } from "@blumfeld/service/read-table";
import type { CutObstacle } from "../base/cut-obstacles.ts";
import { stateTopic } from "../base/selection.ts";
import type { StateRecord, StateValues, StoredNotice } from "./records.ts";

type Tables = { readonly [Kind in keyof StateValues]: Map<string, StateValues[Kind]> };

export class StoredState {
  readonly tables: Tables = {
    standby: new Map(),
    cut: new Map(),
    backup: new Map(),
    restored: new Map(),
    promotion: new Map(),
    acl: new Map(),
    shared: new Map(),
  };
  readonly notices: NoticeStore;
  /** "absent": nothing has ever been reported to this cluster. "hidden": the user may not read the topic. */
  presence: "absent" | "hidden" | "present" = "absent";
  /** How many records were invalid, and were skipped. */
  damagedCount = 0;
  readonly #readings = new OneAtATime();
  #offset = 0;

  constructor({ clock = systemClock, logger = silentLogger }: Partial<NoticeStoreOptions> = {}) {
    this.notices = new NoticeStore((_, entries) => this.store(entries.map(copyNoticeRecord)), { clock, logger });
  }

  noticesOf(owner: string): StoredNotice[] {
    return this.notices.of(owner).map((notice) => ({ ...notice, owner }));
  }

  /**
   * Applies the records that were written since the last call to the tables. A topic that does not exist or may not be
   * read is not an error: `presence` then says `absent` or `hidden`.
   */
  async update(admin: Admin): Promise<this> {
    await this.#readings.run(() =>
      this.#read(admin, this.#offset).catch((error: unknown) => {
        // The topic was created again, or has lost its end.
        if (error instanceof KafkaError && error.code === "OFFSET_OUT_OF_RANGE") return this.#read(admin, 0);
        throw error;
      }),
    );
    return this;
  }

  /** Applies changes. A `StateWriter` first writes them to the topic. */
  protected async store(records: readonly StateRecord[]): Promise<void> {
    for (const { key, value } of records) this.#apply(key, value);
  }

  async #read(admin: Admin, fromOffset: number): Promise<void> {
    const reading = await readTable(admin, stateTopic, (key, text) => this.#apply(String(key), text), fromOffset);
    if (reading.presence === "offline") {
      // This waits until the partition has a leader again, and rejects at the client's timeout.
      await admin.listOffsets([{ topic: stateTopic, partition: 0, spec: "latest" }]);
      return this.#read(admin, fromOffset);
    }
    this.presence = reading.presence;
    this.damagedCount += reading.damagedCount;
    this.#offset = reading.presence === "absent" ? 0 : reading.nextOffset;
  }

  /** Applies one record. A null value deletes its key. Throws if the record is invalid. */
  #apply(key: string, text: string | null): void {
    const kind = key.slice(0, key.indexOf("/"));
    if (kind === "notice") return this.#applyNotice(key, text);
    // A later release may write other kinds.
    if (!Object.hasOwn(this.tables, kind)) return;
    const table: Map<string, unknown> = this.tables[kind as keyof Tables];
    const name = key.slice(kind.length + 1);
    if (text === null) table.delete(name);
    else table.set(name, parseObject(text));
  }

  #applyNotice(key: string, text: string | null): void {
    if (text !== null) {
      const { owner, ...value } = parseObject(text) as StoredNotice;
      return this.notices.apply({ kind: "notice", owner, name: value.subject, value });
    }
    // An owner may have spaces, so the key alone does not tell where the subject begins.
    for (const owner of this.notices.owners) {
      const prefix = copyNoticeKey(owner, "");
      if (key.startsWith(prefix))
        this.notices.apply({ kind: "notice", owner, name: key.slice(prefix.length), value: null });
    }
  }
}

function parseObject(text: string): object {
  const value: unknown = JSON.parse(text);
  if (typeof value !== "object" || value === null) throw new TypeError(`a value of ${stateTopic} is not a JSON object`);
  return value;
}

export const readState = (admin: Admin): Promise<StoredState> => new StoredState().update(admin);

/** Why the copies of this source's topics are not at one cut; null if they are. */
export function storedObstacle({ tables }: StoredState, sourceId: string): CutObstacle | null {
  const cut = tables.cut.get(sourceId);
  return cut !== undefined && tables.standby.get(sourceId)?.knowsCuts ? cut.obstacle : "behind";
}
