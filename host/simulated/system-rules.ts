// Applies a system's rules for names and renames (host/system/file-rules.ts) to the simulated disk.
import { DiskError } from "@blumfeld/core/base";
import { foldedName, nameBytesMax } from "../system/file-names.ts";
import { type FileRules, fileRulesOf } from "../system/file-rules.ts";
import type { FaultyContent } from "./faulty-content.ts";
import { FaultyDirectory, type Node } from "./faulty-directory.ts";

const platforms = ["linux", "darwin", "win32"];

/** Options for a disk whose seed also chooses its system. No further random number is used, so no other choice shifts. */
export function drawnDisk(seed: number): { readonly seed: number; readonly platform: string } {
  return { seed, platform: platforms[(seed >>> 0) % platforms.length]! };
}

export class SystemRules {
  private readonly rules: FileRules;
  /** The operations on the thread pool. Only their files count as open, because FileDisk closes the idle ones. */
  private readonly uses = new Set<{ readonly content: FaultyContent }>();

  constructor(platform: string) {
    this.rules = fileRulesOf(platform);
  }

  /** The spelling under which the directory has this name; the name itself if it is new. */
  spellingIn({ entries }: FaultyDirectory, name: string): string {
    if (!this.rules.ignoresCase || entries.has(name)) return name;
    const folded = foldedName(name, this.rules);
    for (const other of entries.keys()) if (foldedName(other, this.rules) === folded) return other;
    return name;
  }

  checkName(name: string, path: string, operation: string): void {
    // The first name of an absolute path has its slash or its drive.
    const bare = path.startsWith(name) ? name.replace(/^\/|^[A-Za-z]:$/, "") : name;
    if (Buffer.byteLength(bare) > nameBytesMax) throw new DiskError("ENAMETOOLONG", path, operation);
    if (bare.search(this.rules.forbiddenCharacters) >= 0) throw new DiskError("EINVAL", path, operation);
  }

  /** The file counts as open until the returned function is called. */
  use(content: FaultyContent): () => void {
    const use = { content };
    if (this.rules.pinsOpenFiles) this.uses.add(use);
    return () => void this.uses.delete(use);
  }

  closeAll(): void {
    this.uses.clear();
  }

  refusesRename(source: Node, target: Node | undefined): boolean {
    if (!this.rules.pinsOpenFiles) return false;
    // Windows replaces no folder, not even an empty one.
    if (target !== undefined) return target instanceof FaultyDirectory || this.isOpen(target);
    return source instanceof FaultyDirectory && this.isOpen(source);
  }

  private isOpen(node: Node): boolean {
    if (node instanceof FaultyDirectory) return [...node.entries.values()].some((child) => this.isOpen(child));
    return [...this.uses].some(({ content }) => content === node);
  }
}
