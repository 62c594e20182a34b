// Keeps the segments of changelogs small on a server without a folder for state. Each of its starts reads them, and the
// newest segment is never compacted. Other servers may have a large state, for which small segments mean too many files.
// The size is not part of the topology, because the members of a group must agree on that during an upgrade.

import { sideBySide } from "@blumfeld/core/base";
import { keepSegmentsSmall } from "@blumfeld/service";
import type { ServerParts } from "./parts.ts";

export class ChangelogSegments {
  readonly #context: ServerParts["context"];
  #sized = new Set<string>();

  constructor(context: ServerParts["context"]) {
    this.#context = context;
  }

  /** Takes all topics of the cluster, and the application ids of the persistent queries. */
  async follow(topics: readonly { readonly name: string }[], applicationIds: readonly string[]): Promise<void> {
    const { admin, logger, settings } = this.#context;
    if (settings.get("ksql.streams.state.dir")) return;
    const isOwn = (name: string): boolean => applicationIds.some((id) => name.startsWith(`${id}-`));
    const changelogs = topics.map(({ name }) => name).filter((name) => name.endsWith("-changelog") && isOwn(name));
    const added = changelogs.filter((name) => !this.#sized.has(name));
    await sideBySide(added, (name) => keepSegmentsSmall(admin, name, logger));
    this.#sized = new Set(changelogs);
  }
}
