// The parts that users run themselves, each in a process of `application-process.ts`. Nothing restarts one that ends.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dayMs } from "../machine/clocks.ts";
import { requireSuccess } from "../machine/users.ts";
import type { World } from "../world.ts";
import { idsInTable, ordersTopic, type Part, type Work } from "./part.ts";

const program = "application.mjs";
const offsetsRetentionMs = 7 * dayMs;

function startApplication(world: World, name: string): Work {
  const { folder, machine, users } = world;
  if (!existsSync(join(folder, program))) machine.bundle(new URL("application-process.ts", import.meta.url), program);
  const file = join(folder, `${name}.txt`);
  writeFileSync(file, "");
  const launch = () => machine.launch(name, [program, name, ordersTopic, JSON.stringify(users.loginOf("app"))]);
  let service = launch();
  world.atEnd(() => service.kill());
  return {
    output: async () => readFileSync(file, "utf8").split("\n").slice(0, -1).map(Number),
    status: async () => ({
      exitCode: service.exitCode(),
      errors: readFileSync(join(folder, `${name}.log`), "utf8").match(/^\w*Error.*/gm),
    }),
    holds: {
      async stopped() {
        const { code } = await service.stop();
        if (code !== 0) throw new Error(`the program has ended with ${code}`);
        return () => {
          service = launch();
        };
      },
    },
  };
}

export const consumerGroups = ["consumer-group", "retry-worker"].map(
  (name): Part => ({
    name,
    guarantee: { delivery: "at least once", absenceMsMax: offsetsRetentionMs },
    holds: ["stopped"],
    start: async (world) => startApplication(world, name),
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
    return { ...startApplication(world, this.name), output: () => idsInTable(world, this.name) };
  },
};
