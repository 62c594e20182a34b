// How long changelogs keep the deletions of keys. A copy of the state that is older than this may have keys whose deletion can no longer be read, so it must be
// built again from the whole changelog.
import type { Admin } from "@blumfeld/client";

const setting = "delete.retention.ms";
/** The default of `delete.retention.ms`. It is used for topics whose settings this application may not read. */
const defaultMs = 86_400_000;

export class TombstoneRetention {
  readonly #admin: Admin;
  readonly #known = new Map<string, number>();

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  /** The shortest time for which one of these topics keeps deletions. Infinity if there are no topics. */
  async shortestMs(topics: readonly string[]): Promise<number> {
    const unknown = topics.filter((topic) => !this.#known.has(topic));
    if (unknown.length > 0) {
      const resources = unknown.map((name) => ({ type: "topic" as const, name }));
      for (const { entries, error, name } of await this.#admin.describeConfigs(resources, { keys: [setting] })) {
        const value = error === null ? Number(entries.find((entry) => entry.name === setting)?.value) : Number.NaN;
        this.#known.set(name, Number.isFinite(value) ? value : defaultMs);
      }
    }
    return Math.min(...topics.map((topic) => this.#known.get(topic) ?? defaultMs));
  }
}
