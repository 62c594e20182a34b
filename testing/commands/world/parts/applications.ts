// The parts that users run themselves, each in a process of `application-process.ts`.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dayMs } from "../machine/clocks.ts";
import { commitRequests } from "../machine/trap.ts";
import { requireSuccess } from "../machine/users.ts";
import type { World } from "../world.ts";
import { idsInTable, ordersTopic, type Part, type Work } from "./part.ts";

const source = new URL("application-process.ts", import.meta.url);
const offsetsRetentionMs = 7 * dayMs;

export function startApplication({ folder, machine, users }: World, name: string, commitRequest?: string): Work {
  const file = join(folder, `${name}.txt`);
  writeFileSync(file, "");
  const program = machine.startProgram(name, () => [
    machine.bundle(source, "application.mjs"),
    name,
    ordersTopic,
    JSON.stringify(users.loginOf("app")),
    machine.needsOldSettings ? "old" : "new",
  ]);
  return {
    program,
    ...(commitRequest !== undefined && { commit: { by: program, request: commitRequest } }),
    output: async () => readFileSync(file, "utf8").split("\n").slice(0, -1).map(Number),
    status: () => program.status(),
    holds: { stopped: () => program.stop() },
  };
}

const groupGuarantees: Readonly<Record<string, Part["guarantee"]>> = {
  "consumer-group": { delivery: "at least once", absenceMsMax: offsetsRetentionMs },
  "retry-worker": { delivery: "at least once" },
};

export const consumerGroups = Object.entries(groupGuarantees).map(
  ([name, guarantee]): Part => ({
    name,
    guarantee,
    holds: ["stopped"],
    start: async (world) => startApplication(world, name, commitRequests.offsetCommit),
  }),
);

export const shareGroup: Part = {
  name: "share-group",
  guarantee: { delivery: "at least once" },
  holds: ["stopped"],
  async start(world) {
    const changes = [
      { name: "share.auto.offset.reset", operation: "set", value: "earliest" },
      { name: "share.isolation.level", operation: "set", value: "read_committed" },
    ] as const;
    await using admin = world.users.admin();
    requireSuccess(await admin.alterConfigs([{ type: "group", name: this.name, changes }]));
    return startApplication(world, this.name);
  },
};

export const streams: Part = {
  name: "streams",
  guarantee: { delivery: "exactly once" },
  holds: ["stopped"],
  async start(world) {
    await world.users.createTopic(this.name);
    return {
      ...startApplication(world, this.name, commitRequests.endTransaction),
      output: () => idsInTable(world, this.name),
    };
  },
};
