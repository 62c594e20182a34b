// The faults of a chaos run that leave wrong or outdated bytes on the disks. Each begins with replicas that are in sync,
// and ends when the nodes have repaired the files.
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Admin } from "@blumfeld/client";
import { DiskError, seededRandom } from "@blumfeld/core/base";
import { FileDisk } from "@blumfeld/host/disk";
import { isCompactedFolder } from "../../support/replicas/account-book.ts";
import { FileDamage, type Harm, harms, withoutIdentity } from "../../support/replicas/file-damage.ts";
import { type DataDirectory, flawOf } from "../../support/replicas/stored-files.ts";
import { type Nodes, nodeIds } from "./nodes.ts";

export interface DiskFaultsParts {
  readonly nodes: Nodes;
  readonly admin: Admin;
  /** Resolves when every replica is in sync. */
  readonly untilInSync: () => Promise<void>;
}

const harmedFolderCount = 3;
const repairMsMax = 180_000;
/** A write that has begun before SIGSTOP ends within this time. */
const freezeMs = 100;

export class DiskFaults {
  readonly #parts: DiskFaultsParts;
  readonly #print: (what: string) => void;
  readonly #directories: readonly DataDirectory[];

  constructor(parts: DiskFaultsParts, print: (what: string) => void) {
    this.#parts = parts;
    this.#print = print;
    const disk = new FileDisk();
    this.#directories = nodeIds.map((id) => ({ name: `node ${id}`, disk, path: parts.nodes.dataDirectory(id) }));
  }

  /** Flips bits in the same folders of all running nodes, and may kill one of them. */
  async flipBits(id: number, draw: number): Promise<void> {
    await this.#untilCalm();
    const folders = await this.#harm(nodeIds, ["flip"], draw);
    if ((draw >> 4) % 2 === 0) {
      this.#print(`node ${id} killed`);
      this.#parts.nodes.kill(id);
    }
    await this.#untilWhole(folders);
  }

  async damageAtRest(id: number, draw: number): Promise<void> {
    const { nodes } = this.#parts;
    const signal = (draw >> 4) % 2 === 0 ? "SIGTERM" : "SIGKILL";
    await this.#untilCalm();
    this.#print(`node ${id} gets ${signal}`);
    await nodes.takeAway(id, signal);
    const folders = await this.#harm([id], harms, draw);
    nodes.bringBack(id);
    await this.#untilWhole(folders);
  }

  async restoreOldDisk(id: number, draw: number, lengthMs: number): Promise<void> {
    const { nodes } = this.#parts;
    const data = nodes.dataDirectory(id);
    const copy = join(data, "../../old-disk");
    const signal = (draw >> 4) % 2 === 0 ? "SIGTERM" : "SIGKILL";
    await this.#untilCalm();
    await nodes.takeAway(id, signal);
    cpSync(data, copy, { recursive: true, preserveTimestamps: true });
    this.#print(`the disk of node ${id} is copied after ${signal}`);
    nodes.bringBack(id);
    await sleep(lengthMs / 2);
    await this.#untilCalm();
    await nodes.takeAway(id, "SIGKILL");
    rmSync(data, { recursive: true });
    cpSync(copy, data, { recursive: true, preserveTimestamps: true });
    rmSync(copy, { recursive: true });
    this.#print(`the disk of node ${id} goes back to the copy`);
    nodes.bringBack(id);
    await this.#untilCalm();
  }

  async emptyOthers(survivor: number): Promise<void> {
    const { nodes } = this.#parts;
    const others = nodeIds.filter((id) => id !== survivor);
    await this.#untilCalm();
    this.#print(`nodes ${others.join(" and ")} get empty disks`);
    await Promise.all(others.map((id) => nodes.takeAway(id, "SIGKILL")));
    for (const id of others) {
      nodes.wipe(id);
      nodes.bringBack(id);
    }
    await this.#untilCalm();
  }

  async #untilCalm(): Promise<void> {
    await this.#parts.nodes.untilReady();
    await this.#parts.untilInSync();
  }

  /** Returns the folders. */
  async #harm(ids: readonly number[], choices: readonly Harm[], draw: number): Promise<string[]> {
    const { nodes } = this.#parts;
    const random = seededRandom(draw);
    const damage = new FileDamage(this.#directories, (bound) => random.below(bound));
    for (const id of nodeIds) nodes.pause(id);
    await sleep(freezeMs);
    const folders = Array.from({ length: harmedFolderCount }, () => damage.anyFolder(this.#directories[0]!));
    for (const folder of folders)
      for (const id of ids)
        damage.inflict(this.#directories[id - 1]!, folder, choices[random.below(choices.length)]!, withoutIdentity);
    for (const id of nodeIds) nodes.resume(id);
    for (const { text } of damage.files) this.#print(text);
    return folders.filter((folder) => folder !== "");
  }

  async #untilWhole(folders: readonly string[]): Promise<void> {
    await this.#untilCalm();
    for (const id of nodeIds) await this.#parts.admin.scrub(id);
    const untilMs = performance.now() + repairMsMax;
    for (;;) {
      await sleep(500);
      const problem = (await this.#reportedProblem()) ?? this.#flaw(folders);
      if (problem === null) return;
      if (performance.now() > untilMs) throw new Error(`${repairMsMax / 1000} s after the damage, ${problem}`);
    }
  }

  async #reportedProblem(): Promise<string | null> {
    for (const id of nodeIds) {
      const { isScrubbing, ranges } = (await this.#parts.admin.describeDamage(id))!;
      const open = ranges.filter(({ state }) => state !== "repaired");
      if (isScrubbing || open.length > 0) return `node ${id} reports ${JSON.stringify({ isScrubbing, open })}`;
    }
    return null;
  }

  #flaw(folders: readonly string[]): string | null {
    try {
      const flaws = this.#directories.flatMap((directory) =>
        folders.flatMap((folder) => flawOf(directory, folder, isCompactedFolder(folder)) ?? []),
      );
      return flaws[0] ?? null;
    } catch (error) {
      // The nodes run, so compaction may have removed a listed file.
      if (error instanceof DiskError && error.code === "ENOENT") return error.message;
      throw error;
    }
  }
}
