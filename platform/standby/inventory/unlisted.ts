// Finds stored state that no row of the inventory has, and that no backup would therefore know of.
import { matchesAny } from "../base/index.ts";
import { inventory } from "./rows.ts";

export interface Stored {
  /** The topics that the platform has created by itself, without those that its users have named. */
  readonly topics?: readonly string[];
  /** Paths with `/`, in which the data directory is called `DATA`: `DATA/meta.properties`, `DATA-secure/ca.pem`. */
  readonly files?: readonly string[];
  /** Types of metadata records, such as `TopicRecord`. */
  readonly records?: readonly string[];
}

/** Returns lines such as `topics: _new`. */
export function notInInventory(stored: Stored): string[] {
  // The further brokers of --brokers and --cores have data directories like the first one's.
  const plain = (name: string): string => name.replace(/^DATA(-core-\d+|\/node-\d+\/data)\//, "DATA/");
  return (["topics", "files", "records"] as const).flatMap((place) => {
    const patterns = inventory.flatMap((row) => row[place] ?? []);
    const unlisted = (stored[place] ?? []).filter((name) => !matchesAny(patterns, plain(name)));
    return unlisted.map((name) => `${place}: ${name}`);
  });
}
