// A standby and a backup of the orders. The first is judged by reading its cluster, the second by restoring it there.
import { Admin } from "@blumfeld/client";
import type { Program } from "../machine/program.ts";
import type { World } from "../world.ts";
import { idsIn, ordersTopic, type Part } from "./part.ts";

const place = "backup";

async function idsAt(world: World, bootstrapServers: string, topic: string): Promise<number[]> {
  return (await world.users.recordsOf(topic, { bootstrapServers })).flatMap(([, value]) => idsIn(value));
}

function startCopy({ machine }: World, name: string, args: readonly string[]): Program {
  return machine.startProgram(name, () => [
    machine.blumFile,
    name,
    "start",
    ...args,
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
    const source = ["--from", machine.bootstrap, "--from-config", machine.secureFile("admin.properties")];
    const program = startCopy(world, "standby", [...source, "-b", spare]);
    return {
      noticeCommand: (...args) =>
        machine.node([machine.blumFile, ...args, "--of", "standby"], { BLUM_BOOTSTRAP: spare }),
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
    const source = ["-b", machine.bootstrap, "--command-config", machine.secureFile("admin.properties")];
    const program = startCopy(world, "backup", [place, ...source, "--interval", "1s"]);
    let restoreCount = 0;
    return {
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
