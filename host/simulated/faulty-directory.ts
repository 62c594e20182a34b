// A simulated directory: as processes see it and as the device has it. A crash may lose some or all name changes (created, removed, renamed) since the
// directory's last sync.
import type { Random } from "@blumfeld/core/base";
import { FaultyContent, type LostWrites } from "./faulty-content.ts";

export type Node = FaultyDirectory | FaultyContent;

/**
 * The names that one change affects, each with the file or directory that it stands for afterwards; null if the name is removed. A rename within a directory is
 * a single change, so a crash undoes all of it or nothing.
 */
type NameChange = readonly (readonly [name: string, node: Node | null])[];

export type LostNames =
  /**
   * A crash undoes only the latest changes in a directory (names that were added, removed or renamed). It keeps all earlier ones, as file systems with a
   * journal do.
   */
  | "tail"
  /** For each change in a directory (a name that was added, removed or renamed), chance decides whether a crash keeps or undoes it. */
  | "any"
  | "all"
  | "none";

export class FaultyDirectory {
  modifiedMs = 0;
  entries = new Map<string, Node>();
  private device = new Map<string, Node>();
  private changes: NameChange[] = [];

  change(...names: NameChange): void {
    for (const [name, node] of names) put(this.entries, name, node);
    this.changes.push(names);
  }

  sync(): void {
    for (const change of this.changes) for (const [name, node] of change) put(this.device, name, node);
    this.changes = [];
  }

  crash(names: LostNames, writes: LostWrites, random: Random): void {
    if (names === "none") this.sync();
    else if (names === "tail") {
      this.changes.length = random.uint32() % (this.changes.length + 1);
      this.sync();
    } else if (names === "any") {
      this.changes = this.changes.filter(() => random.uint32() % 2 === 0);
      this.sync();
    }
    this.changes = [];
    this.entries = new Map(this.device);
    for (const node of new Set(this.entries.values())) {
      if (node instanceof FaultyContent) node.crash(writes, random);
      else node.crash(names, writes, random);
    }
  }
}

function put(map: Map<string, Node>, name: string, node: Node | null): void {
  if (node === null) map.delete(name);
  else map.set(name, node);
}
