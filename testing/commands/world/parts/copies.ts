// A standby and a backup of the orders. The first is judged by reading its cluster, the second by restoring it there.
import { Admin } from "@blumfeld/client";
import type { Program } from "../machine/program.ts";
import { jsonOf } from "../machine/site.ts";
import type { World } from "../world.ts";
import { idsIn, ordersTopic, type Part } from "./part.ts";

interface StandbyStatus {
  readonly isRunning: boolean;
  readonly notices: readonly { readonly subject: string; readonly repair?: string }[];
}

const asksForDeletion = ({ isRunning, notices }: StandbyStatus): boolean =>
  isRunning &&
  notices.some(({ repair = "", subject }) => /^(former-source|older):/.test(subject) && /delete/.test(repair));

async function idsAt(world: World, bootstrapServers: string, topic: string): Promise<number[]> {
  return (await world.users.recordsOf(topic, { bootstrapServers })).flatMap(([, value]) => idsIn(value));
}

function startCopy({ machine }: World, name: string, args: () => readonly string[]): Program {
  return machine.startProgram(name, () => [
    machine.blumFile,
    name,
    "start",
    ...args(),
    "--topics",
    ordersTopic,
    "--no-acls",
  ]);
}

export const standby: Part = {
  name: "standby",
  announcesGaps: true,
  guarantee: { delivery: "exactly once" },
  holds: ["stopped"],
  followsDeletions: true,
  async start(world) {
    const { machine } = world;
    const spare = await machine.spareCluster();
    const program = startCopy(world, "standby", () => [...machine.site.asSource, "-b", spare]);
    const blum = (...args: readonly string[]) => machine.node([machine.blumFile, ...args], { BLUM_BOOTSTRAP: spare });
    return {
      program,
      noticeCommand: (...args) => blum(...args, "--of", "standby"),
      async repair({ held, isUnplanned }) {
        // A standby that was stopped may have missed an earlier move.
        if (!isUnplanned && !held.includes("standby")) return null;
        const statuses = await jsonOf<StandbyStatus[]>(blum, ["standby", "status"]);
        if (!statuses.some(asksForDeletion)) return null;
        await using admin = new Admin({ bootstrapServers: spare });
        await admin.deleteTopic(ordersTopic);
        return "A third cluster's copy has records that the new primary may lack. It is reported until it is deleted and copied again.";
      },
      output: () => idsAt(world, spare, ordersTopic),
      status: () => program.status(),
      holds: { stopped: () => program.stop() },
    };
  },
};

export const backup: Part = {
  name: "backup",
  announcesGaps: true,
  guarantee: { delivery: "exactly once" },
  holds: ["stopped"],
  followsDeletions: true,
  async start(world) {
    const { machine } = world;
    const spare = await machine.spareCluster();
    let place = "backup";
    const program = startCopy(world, "backup", () => [place, ...machine.site.asTarget, "--interval", "1s"]);
    let restoreCount = 0;
    return {
      program,
      async repair({ held, lastOrderId }) {
        if (!held.includes("backup") || !program.hasEnded || !program.log.includes("has not taken over")) return null;
        place = `backup-after-${lastOrderId}`;
        program.start();
        return "A stopped backup knows none of the new primary's topics, and so needs a new place.";
      },
      async output() {
        const topic = `restored-${++restoreCount}`;
        const choice = ["--topics", ordersTopic, "--as", topic];
        const { code, output } = await machine.node([
          machine.blumFile,
          "restore",
          place,
          "-b",
          spare,
          ...choice,
          "--yes",
        ]);
        if (code !== 0) throw new Error(output);
        const ids = await idsAt(world, spare, topic);
        await using admin = new Admin({ bootstrapServers: spare });
        await admin.deleteTopic(topic);
        return ids;
      },
      status: () => program.status(),
      holds: { stopped: () => program.stop() },
    };
  },
};
