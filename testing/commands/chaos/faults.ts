// The faults of a chaos run. Each is healed before the next, and some meet a second failure while they last. Random
// numbers from the seed decide them. Which node a fault hits also depends on which node leads at that time.
import { setTimeout as sleep } from "node:timers/promises";
import type { Admin } from "@blumfeld/client";
import type { seededRandom } from "@blumfeld/core/base";
import { DiskFaults, type DiskFaultsParts } from "./disk-faults.ts";
import { chaosPartitions, chaosTopic, readerGroup } from "./load.ts";
import { type ListenerName, type Nodes, nodeIds } from "./nodes.ts";

export const faultKinds = [
  "kill-leader",
  "kill-controller",
  "kill-coordinator",
  "kill-all",
  "pause",
  "cut-off",
  "absence",
  "new-disk",
  "full-disk",
  "all-full",
  "second-failure",
  "bit-flips",
  "damaged-files",
  "old-disk",
  "two-new-disks",
] as const;
export type FaultKind = (typeof faultKinds)[number];

export const needsSmallDisks = (kind: FaultKind): boolean => kind === "full-disk" || kind === "all-full";
/** The faults that last for a while, and that a second failure can therefore meet. */
const lastingKinds: readonly FaultKind[] = ["pause", "cut-off", "absence", "full-disk", "all-full"];

export interface FaultsParts extends DiskFaultsParts {
  readonly random: ReturnType<typeof seededRandom>;
  readonly kinds: readonly FaultKind[];
  /** The longest wait for an acknowledgement since the last call. */
  readonly takeWaitMs: () => number;
}

const pauseMsMin = 3_000;
const pauseMsMax = 30_000;
const quietMsMin = 2_000;
const quietMsMax = 8_000;
const lookMsMax = 3_000;

export class Faults {
  /** Descriptions of the faults so far, in order. */
  readonly story: string[] = [];
  private readonly nodes: Nodes;
  private readonly admin: Admin;
  private readonly parts: FaultsParts;
  private readonly disks: DiskFaults;
  private readonly startedMs = performance.now();

  constructor(parts: FaultsParts) {
    this.parts = parts;
    this.nodes = parts.nodes;
    this.admin = parts.admin;
    this.disks = new DiskFaults(parts, (what) => this.print(what));
  }

  /** Causes faults until the time is over. When it resolves, every fault is healed. */
  async run(untilMs: number): Promise<void> {
    const { kinds, random, takeWaitMs } = this.parts;
    while (performance.now() < untilMs) {
      await sleep(quietMsMin + random.below(quietMsMax - quietMsMin));
      const waited = `; a write waited ${(takeWaitMs() / 1000).toFixed(1)} s`;
      if (this.story.length > 0) this.story[this.story.length - 1] += waited;
      if (performance.now() >= untilMs) return;
      // All random numbers are drawn first, so that the same seed gives the same faults whatever the cluster does.
      const kind = kinds[random.below(kinds.length)]!;
      const draw = random.below(1 << 30);
      const lengthMs = pauseMsMin + random.below(pauseMsMax - pauseMsMin);
      await this.inflict(kind, draw, Math.min(lengthMs, Math.max(pauseMsMin, untilMs - performance.now())));
    }
  }

  private async inflict(kind: FaultKind, draw: number, lengthMs: number): Promise<void> {
    const anyone = nodeIds[draw % nodeIds.length]!;
    switch (kind) {
      case "kill-leader":
        return this.kill(kind, (await this.leaderOf(draw % chaosPartitions)) ?? anyone);
      case "kill-controller":
        return this.kill(kind, (await this.controller()) ?? anyone);
      case "kill-coordinator":
        return this.kill(kind, (await this.coordinator()) ?? anyone);
      case "kill-all":
        this.print("all nodes killed");
        for (const id of nodeIds) this.nodes.kill(id);
        return;
      case "pause":
        this.print(`node ${anyone} paused for ${Math.round(lengthMs / 1000)} s`);
        this.nodes.pause(anyone);
        await sleep(lengthMs);
        this.nodes.resume(anyone);
        return;
      case "cut-off":
        return this.cutOff(anyone, draw, lengthMs);
      case "absence":
        this.print(`node ${anyone} is absent for ${Math.round(lengthMs / 1000)} s`);
        await this.nodes.takeAway(anyone, (draw >> 4) % 2 === 0 ? "SIGTERM" : "SIGKILL");
        await sleep(lengthMs);
        return this.nodes.bringBack(anyone);
      case "new-disk":
        await this.parts.untilInSync();
        return this.replaceDisk(anyone, (draw >> 4) % 3 !== 0);
      case "full-disk":
        return this.fill([anyone], draw, lengthMs);
      case "all-full":
        return this.fill(nodeIds, draw, lengthMs);
      case "second-failure":
        return this.secondFailure(draw, lengthMs);
      case "bit-flips":
        return this.disks.flipBits(anyone, draw);
      case "damaged-files":
        return this.disks.damageAtRest(anyone, draw);
      case "old-disk":
        return this.disks.restoreOldDisk(anyone, draw, lengthMs);
      case "two-new-disks":
        return this.disks.emptyOthers(anyone);
    }
  }

  /** While a fault lasts, all nodes are killed, or another node is, or that node loses its disk. */
  private async secondFailure(draw: number, lengthMs: number): Promise<void> {
    const kinds = lastingKinds.filter((kind) => !needsSmallDisks(kind) || this.parts.kinds.includes(kind));
    const other = nodeIds[(draw + 1) % nodeIds.length]!;
    await this.parts.untilInSync();
    const first = this.inflict(kinds[(draw >> 12) % kinds.length]!, draw, lengthMs);
    const second = sleep(lengthMs / 2).then(() => {
      const choice = (draw >> 16) % 3;
      if (choice === 0) return this.replaceDisk(other, false);
      return choice === 1 ? this.kill("second-failure", other) : this.inflict("kill-all", draw, 0);
    });
    await Promise.all([first, second]);
  }

  private async replaceDisk(id: number, isBlackout: boolean): Promise<void> {
    this.print(`${isBlackout ? "all nodes killed, and " : ""}node ${id} gets an empty disk`);
    if (isBlackout) for (const each of nodeIds) this.nodes.kill(each);
    await this.nodes.takeAway(id, "SIGKILL");
    this.nodes.wipe(id);
    this.nodes.bringBack(id);
  }

  private async fill(ids: readonly number[], draw: number, lengthMs: number): Promise<void> {
    const leftBytes = (draw >> 4) % 2 === 0 ? 0 : 128 * 1024;
    const disks = ids.map((id) => this.nodes.smallDiskOf(id));
    await Promise.all(disks.map((disk) => disk.fill(leftBytes)));
    this.print(`the disk of node ${ids.join(", ")} has ${leftBytes} bytes left for ${Math.round(lengthMs / 1000)} s`);
    await sleep(lengthMs);
    for (const disk of disks) disk.free();
  }

  private async cutOff(id: number, draw: number, lengthMs: number): Promise<void> {
    const choices: readonly (readonly ListenerName[])[] = [
      ["INTERNAL"],
      ["CONTROLLER"],
      ["INTERNAL", "CONTROLLER"],
      ["CLIENT", "INTERNAL", "CONTROLLER"],
    ];
    const listeners = choices[(draw >> 4) % choices.length]!;
    const how = (draw >> 8) % 2 === 0 ? "reset" : "hang";
    this.print(`nobody reaches node ${id} at ${listeners.join(", ")} for ${Math.round(lengthMs / 1000)} s (${how})`);
    this.nodes.cutOff(id, listeners, how);
    await sleep(lengthMs);
    this.nodes.restore(id);
  }

  private kill(kind: FaultKind, id: number): void {
    this.print(`${kind}: node ${id} killed`);
    this.nodes.kill(id);
  }

  private print(what: string): void {
    this.story.push(`${((performance.now() - this.startedMs) / 1000).toFixed(1)} s: ${what}`);
  }

  private async leaderOf(partition: number): Promise<number | null> {
    return this.look(async () => {
      const [topic] = await this.admin.describeTopics([chaosTopic], { timeoutMs: lookMsMax });
      return topic?.partitions[partition]?.leader ?? -1;
    });
  }

  private async controller(): Promise<number | null> {
    return this.look(async () => (await this.admin.describeQuorum({ timeoutMs: lookMsMax })).leaderId);
  }

  private async coordinator(): Promise<number | null> {
    return this.look(async () => {
      const [group] = await this.admin.describeGroups([readerGroup], { timeoutMs: lookMsMax });
      return group?.coordinatorId ?? -1;
    });
  }

  /** Asks the cluster which node has a role, such as a partition's leader. Returns the node's id, or null if no node can answer now. */
  private async look(ask: () => Promise<number>): Promise<number | null> {
    try {
      const id = await ask();
      return nodeIds.some((one) => one === id) ? id : null;
    } catch {
      return null;
    }
  }
}
