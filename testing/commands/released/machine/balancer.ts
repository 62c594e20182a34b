// What the balancer's topic stores: settings, drains, and the history of moves. The service's own mode is `off`, so it
// moves something only if it has read the stored mode.
import type { MovesReport } from "@blumfeld/balancer/cluster";
import { readBalancer } from "@blumfeld/balancer/state";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";
import { brokerIds } from "./cores.ts";

const drainedId = brokerIds[2];

interface Status {
  readonly settings: readonly { readonly name: string; readonly value: string; readonly isStored: boolean }[];
}

const movesOf = async (site: Site): Promise<MovesReport> => JSON.parse(await site.blum("cluster", "moves", "--json"));

const historyOf = ({ finished }: MovesReport): string[] =>
  finished.map(
    ({ endedMs, failure, from, number, partition, reason, replicas, startedMs, topic }) =>
      `move ${number} of ${topic}-${partition} from ${from} to ${replicas}, ${startedMs}-${endedMs}: ${reason}, ${failure}`,
  );

async function read(site: Site): Promise<string[]> {
  const { settings }: Status = JSON.parse(await site.blum("balancer", "status", "--json"));
  const report = await movesOf(site);
  return [
    ...settings.filter(({ isStored }) => isStored).map(({ name, value }) => `setting ${name}=${value}`),
    ...report.drains.map(({ brokerId, paths }) => `drain of ${brokerId}, directories ${paths}`),
    ...historyOf(report),
  ];
}

/** Puts a new topic on the last broker, and lets the balancer drain that broker. */
async function drain(site: Site, topic: string): Promise<void> {
  // After a cancelled drain, the controller learns from the broker's next heartbeat that the cordon is lifted.
  await site.until(`broker ${drainedId} takes replicas`, async () => {
    const [created] = await site.admin.createTopics([{ name: topic, assignments: [[drainedId]] }]);
    if (created!.error !== null && created!.error.code !== "INVALID_REPLICA_ASSIGNMENT") throw created!.error;
    return created!.error === null;
  });
  await site.producer.send({ topic, value: topic });
  // Without an active balancer, the command would make the moves itself.
  await site.until("the balancer is active", async () => {
    const { presence, state } = await readBalancer(site.admin);
    return presence === "running" && state.status.get("now")?.mode === "safety";
  });
  await site.blum("cluster", "drain", `${drainedId}`);
  await site.until(`the history has all moves, and that of ${topic}`, async () => {
    const { state } = await readBalancer(site.admin);
    return state.move.size === 0 && state.history.some((move) => move.topic === topic);
  });
}

export const storedMoves: Stored = {
  name: "the balancer",
  async fill(site) {
    await site.startService("balancer");
    await site.blum(
      "balancer",
      "set",
      "mode=safety",
      "moves.max=9",
      "topics.excluded=scratch-*",
      "disk.percent.max=95",
      "imbalance.percent=20",
    );
    // Its topic has a replica on each broker, which would forbid every drain.
    await site.admin.alterReassignments([{ topic: "_balancer", partition: 0, replicas: brokerIds.slice(0, 2) }]);
    await site.until("its topic has two replicas", async () => (await site.admin.listReassignments()).length === 0);
    await site.blum("balancer", "unset", "imbalance.percent");
    await drain(site, "moved-first");
    return read(site);
  },
  async resume(site, before) {
    await site.startService("balancer");
    const wrong = differencesOf(before, await read(site));
    if (wrong.length > 0) return wrong;
    await site.blum("cluster", "drain", `${drainedId}`, "--cancel");
    // A balancer that had not read the history would number its moves from the start, and overwrite the old ones.
    await drain(site, "moved-second");
    const history = historyOf(await movesOf(site));
    const values = (await site.recordsOf("moved-first")).map(({ value }) => `record ${value}`);
    return [
      ...before.filter((line) => line.startsWith("move ") && !history.includes(line)).map((line) => `lost: ${line}`),
      ...differencesOf(["record moved-first"], values),
    ];
  },
  async damage(site) {
    await site.erase("_balancer", /^(setting\/moves\.max|drain\/|finished\/)/);
    return [/before: setting moves\.max=9/, /before: drain of/, /before: move \d+ of moved-first/];
  },
};
