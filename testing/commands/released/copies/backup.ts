// What `blum backup` stores: its folder, and its status and notices in the cluster. The current build restores the
// release's files, also to an earlier moment, and then adds to the same generation.
import { readdirSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { differencesOf } from "../differences.ts";
import { copyNotices, loseRecord } from "../platform/gaps.ts";
import type { Site, Stored } from "../platform/site.ts";
import { createCopiedTopic, recordLines, topicLines, writeRound } from "./copied-topic.ts";

const topic = "saved";
const lossyTopic = "saved-lossy";

export const placeOf = (site: Site): string => join(site.root, "backup");
const startArguments = (site: Site) => [
  "start",
  placeOf(site),
  "--topics",
  "saved*",
  "-b",
  site.nodes.bootstrapServers,
];
const copyOnce = (site: Site) => site.blumJson("backup", ...startArguments(site), "--once", "--log-level", "silent");

/** The time up to which each generation reaches. */
export async function reachOf(site: Site, ...flags: string[]): Promise<string[]> {
  const { generations } = await site.blumJson<{ generations: { until: string }[] }>(
    "backup",
    "list",
    placeOf(site),
    ...flags,
  );
  return generations.map(({ until }) => until);
}

export function shortenLargestFile(site: Site): void {
  const names = readdirSync(placeOf(site), { recursive: true, encoding: "utf8" });
  const files = names.map((name) => join(placeOf(site), name)).filter((path) => statSync(path).isFile());
  const largest = files.sort((one, other) => statSync(other).size - statSync(one).size)[0]!;
  truncateSync(largest, statSync(largest).size - 1);
}

export const storedBackup: Stored = {
  name: "backup",
  async fill(site) {
    const source = site.nodes.bootstrapServers;
    await Promise.all([createCopiedTopic(site, topic), site.createTopics([lossyTopic])]);
    await site.producer.send({ topic: lossyTopic, value: "first" });
    await copyOnce(site);
    const [moment] = await reachOf(site);
    await writeRound(site, topic, 2);
    await copyOnce(site);
    await loseRecord(site, lossyTopic);
    // This process still runs when the site is stopped or killed.
    site.startCommand("backup", ...startArguments(site), "--interval", "1s");
    await site.until("the backup has stored a notice of the gap", async () => {
      const hasStatus = (await site.admin.listTopics()).some(({ name }) => name === "_standby");
      return hasStatus && (await site.recordsOf("_standby")).some(({ key }) => key?.includes(`gap:${lossyTopic}`));
    });
    return [moment!, ...(await topicLines(source, topic)), ...(await copyNotices(site, "backup", source))];
  },
  async resume(site, [moment, ...before]) {
    const source = site.nodes.bootstrapServers;
    const notices = await copyNotices(site, "backup", source);
    const isNotice = (line: string): boolean => line.startsWith("notice ");
    const wrong = differencesOf(before.filter(isNotice), notices);
    const { isIntact } = await site.blumJson<{ isIntact: boolean }>("backup", "verify", placeOf(site));
    if (!isIntact) return [...wrong, "the files are damaged"];
    const target = await site.startCluster("restored");
    const restore = (...args: string[]) => site.blumJson("restore", placeOf(site), "-b", target, "--yes", ...args);
    await restore();
    wrong.push(
      ...differencesOf(
        before.filter((line) => !isNotice(line)),
        await topicLines(target, topic),
      ),
    );
    await restore("--topics", topic, "--as", "earlier", "--at", moment!);
    const firstRound = before.filter((line) => /^record .* (round|gone)-1 /.test(line));
    wrong.push(...differencesOf(firstRound, await recordLines(target, "earlier")));
    await writeRound(site, topic, 3);
    await copyOnce(site);
    if ((await reachOf(site)).length !== 1) wrong.push("the backup has begun a new full copy");
    await restore("--topics", topic, "--as", "continued");
    return [...wrong, ...differencesOf(await recordLines(source, topic), await recordLines(target, "continued"))];
  },
  async damage(site) {
    await site.blum("backup", "dismiss", "--all");
    shortenLargestFile(site);
    return [/before: notice \S*saved-lossy/, /the files are damaged/];
  },
};
