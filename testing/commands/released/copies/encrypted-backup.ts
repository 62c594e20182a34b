// A backup with a passphrase, which also has the secrets' key. The current build must read it only with the passphrase,
// add to the same generation, and restore the files of both builds together.
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";
import { placeOf, reachOf, shortenLargestFile } from "./backup.ts";
import { createCopiedTopic, recordLines, topicLines, writeRound } from "./copied-topic.ts";

const topic = "sealed";

const passphraseFile = (site: Site): string => join(site.root, "passphrase.txt");
const keyFile = (site: Site, cluster: "source" | "restored"): string => join(site.root, `${cluster}.key`);
const passphraseFlag = (site: Site): string => `--passphrase-file=${passphraseFile(site)}`;
const keyLine = (file: string): string => `key ${existsSync(file) ? readFileSync(file, "utf8").trim() : "missing"}`;

const copyOnce = (site: Site) =>
  site.blum(
    "backup",
    "start",
    placeOf(site),
    "--once",
    passphraseFlag(site),
    "--secrets-key-file",
    keyFile(site, "source"),
  );

export const storedEncryptedBackup: Stored = {
  name: "encrypted backup",
  async fill(site) {
    // The key depends on how the spaces and the letters outside of ASCII are read.
    writeFileSync(passphraseFile(site), " größer als ein Wort \r\n");
    writeFileSync(keyFile(site, "source"), `${randomBytes(32).toString("base64")}\n`, { mode: 0o600 });
    await createCopiedTopic(site, topic);
    await copyOnce(site);
    await writeRound(site, topic, 2);
    await copyOnce(site);
    return [...(await topicLines(site.nodes.bootstrapServers, topic)), keyLine(keyFile(site, "source"))];
  },
  async resume(site, before) {
    const flag = passphraseFlag(site);
    const { isIntact } = await site.blumJson<{ isIntact: boolean }>("backup", "verify", placeOf(site), flag);
    if (!isIntact) return ["the files are damaged"];
    const target = await site.startCluster("restored");
    const restore = (...args: string[]) => site.blum("restore", placeOf(site), "-b", target, "--yes", ...args);
    const [withoutPassphrase] = await Promise.allSettled([restore()]);
    if (withoutPassphrase.status === "fulfilled") return ["the backup is restored without its passphrase"];
    if (!/passphrase/.test(`${withoutPassphrase.reason}`)) throw withoutPassphrase.reason;
    await restore(flag, "--secrets-key-file", keyFile(site, "restored"));
    const wrong = differencesOf(before, [...(await topicLines(target, topic)), keyLine(keyFile(site, "restored"))]);
    await writeRound(site, topic, 3);
    await copyOnce(site);
    if ((await reachOf(site, flag)).length !== 1) wrong.push("the backup has begun a new full copy");
    await restore(flag, "--topics", topic, "--as", "continued");
    const right = await recordLines(site.nodes.bootstrapServers, topic);
    return [...wrong, ...differencesOf(right, await recordLines(target, "continued"))];
  },
  async damage(site) {
    shortenLargestFile(site);
    return [/the files are damaged/];
  },
};
