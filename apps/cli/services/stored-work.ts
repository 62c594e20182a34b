// Finds out whether a service that does not run has work in its topics or its folder. What is not understood is work.
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Admin } from "@blumfeld/client";
import { readTable } from "@blumfeld/service/read-table";
import type { WorkPlaces } from "./service-row.ts";

/** A topic with more keys of work than this counts as having work, even if later records delete them all. */
const keyCountMax = 10_000;

export class StoredWork {
  readonly #admin: Admin;
  readonly #folder: string | null;
  /** For each topic, the id and the end offset with which it had no work. It is read again only if they change. */
  readonly #emptyAt = new Map<string, string>();

  /** `folder`: where the services keep their files; null if they keep none. */
  constructor(admin: Admin, folder: string | null) {
    this.#admin = admin;
    this.#folder = folder;
  }

  /** Rejects if the cluster or the folder cannot be read now. */
  async isIn({ folder, idleKey, topics }: WorkPlaces): Promise<boolean> {
    if (folder !== undefined && this.#folder !== null && hasFiles(join(this.#folder, folder))) return true;
    for (const { error, id, name, partitions } of await this.#admin.describeTopics(topics)) {
      if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") continue;
      if (error !== null) throw error;
      if (partitions.length > 1) return true;
      const [end] = await this.#admin.listOffsets([{ topic: name, partition: 0, spec: "latest" }]);
      const version = `${id} ${end!.offset}`;
      if (this.#emptyAt.get(name) === version) continue;
      if (await this.#hasRecords(name, name === topics[0] ? idleKey : undefined)) return true;
      this.#emptyAt.set(name, version);
    }
    return false;
  }

  async #hasRecords(topic: string, idleKey: RegExp | undefined): Promise<boolean> {
    const keys = new Set<string | null>();
    const { presence } = await readTable(this.#admin, topic, (key, value) => {
      if (keys.size > keyCountMax || idleKey?.test(key ?? "")) return;
      if (value === null) keys.delete(key);
      else keys.add(key);
    });
    if (presence !== "present") throw new Error(`the topic ${topic} is ${presence}`);
    return keys.size > 0;
  }
}

const hasFiles = (folder: string): boolean =>
  existsSync(folder) && readdirSync(folder).some((name) => name !== ".lock");
