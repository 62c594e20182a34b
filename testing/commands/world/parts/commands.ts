// The parts that an operator moves on by repeating a command: the replay of dead letters, and a repartitioning.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Site } from "../machine/site.ts";
import { startApplication } from "./applications.ts";
import { idsInTopic, type Part } from "./part.ts";

const neededPath = "docs/run/partitions.md";
/** The judge looks at an output several times a second, and each command is a process. */
const commandGapMs = 3000;

/** Returns a function that runs `command`, unless that is running or has just ended. */
function paced(command: () => Promise<void>): () => Promise<void> {
  let dueMs = 0;
  return async () => {
    if (performance.now() < dueMs) return;
    dueMs = Number.POSITIVE_INFINITY;
    await command().finally(() => {
      dueMs = performance.now() + commandGapMs;
    });
  };
}

/** Its worker refuses some orders until the operator has allowed them, so each step has a dead letter. */
export const replay: Part = {
  name: "replay",
  guarantee: { delivery: "at least once" },
  holds: ["stopped"],
  neededPath,
  async start(world) {
    const deadLetter = `${this.name}.dead`;
    const allowedFile = join(world.folder, "allowed-orders.txt");
    const allowed = new Set<number>();
    /** A site may lack the last position of the one before, so each has its own count. */
    const sentCounts = new Map<Site, number>();
    writeFileSync(allowedFile, "");
    await world.users.createTopic(deadLetter);
    const work = startApplication(world, this.name);
    const sendLetters = paced(async () => {
      const { site } = world.machine;
      const { sent } = await site.blumJson<{ sent: number }>("topic", "replay", deadLetter);
      sentCounts.set(site, (sentCounts.get(site) ?? 0) + sent);
    });
    return {
      ...work,
      async output() {
        const sentCount = sentCounts.get(world.machine.site) ?? 0;
        const letters = await idsInTopic(world, deadLetter);
        if (sentCount > letters.length)
          throw new Error(`the replays have sent ${sentCount} of ${letters.length} letters`);
        const handled = await work.output();
        if (letters.every((id) => handled.includes(id))) return handled;
        for (const id of letters) allowed.add(id);
        writeFileSync(allowedFile, [...allowed].join(" "));
        await sendLetters();
        return handled;
      },
    };
  },
};

/** The copy is never finished, so every event strikes between two of its runs. */
export const repartition: Part = {
  name: "repartition",
  guarantee: { delivery: "exactly once" },
  holds: [],
  neededPath,
  async start(world) {
    const source = "shop-keyed";
    let version = 2;
    let moveCount = world.moveCount;
    let refusal = "none";
    const target = (): string => `${source}-v${version}`;

    async function copy(): Promise<void> {
      const { site } = world.machine;
      const options = ["--partitions=3", "--partitioner=murmur2"];
      const { code, output } = await site.blum("topic", "repartition", source, target(), ...options);
      refusal = code === 0 ? "none" : output;
      world.users.topics.add(target());
      if (code === 0 || moveCount === world.moveCount || !output.includes("choose another target")) return;
      world.aloud.set("repartition", "After a switch or a restore, the command refuses to continue, and starts over.");
      version++;
      moveCount = world.moveCount;
      return copy();
    }

    await world.users.createTopic(source, 2);
    await copy();
    const catchUp = paced(copy);
    return {
      accept: (rows, producer) =>
        producer.send(world.recordsOf(source, rows).map((record, at) => ({ ...record, key: rows[at]!.customer }))),
      async output() {
        const [all, copied] = await Promise.all([idsInTopic(world, source), idsInTopic(world, target())]);
        if (copied.length < all.length) await catchUp();
        return copied;
      },
      status: async () => refusal,
    };
  },
};
