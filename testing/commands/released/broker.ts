// Format 1: the broker's files. Fills directories with the build of a release, and opens them with the current one:
// everything that users stored must read the same. Then damages a directory, which the comparison must notice.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as current from "@blumfeld/client";
import { projectDir } from "../compat/runner/cache.ts";
import { differencesOf } from "./differences.ts";
import { fillGroups, fillSettings } from "./fill-groups.ts";
import { fillRecords } from "./fill-records.ts";
import { type Ending, ReleasedNodes } from "./nodes.ts";
import { readBack } from "./read-back.ts";
import { clientOf } from "./release.ts";
import { sampleLines } from "./sample.ts";
import { finishTransactions, leaveTransactions, openName, preparedName } from "./transactions.ts";

export interface Outcome {
  /** How many lines describe the stored data. */
  readonly lineCount: number;
  readonly wrong: readonly string[];
}

const ignored = new Set([openName, preparedName]);
const deliveryMs = 5000;

/** Starts nodes with this build, fills them, and returns what the same build reads back. */
async function fill(nodes: ReleasedNodes, build: string, isLasting: boolean): Promise<string[]> {
  const client = await clientOf(build);
  const { bootstrapServers, loginServers } = nodes;
  await nodes.format(build);
  await nodes.start(build);
  const filling = { client, bootstrapServers, admin: new client.Admin({ bootstrapServers }), isLasting };
  await fillRecords(filling);
  await fillGroups(filling);
  await fillSettings(filling, build, loginServers);
  await filling.admin.close();
  await new Promise((wake) => setTimeout(wake, deliveryMs));
  return readBack({ client, bootstrapServers, loginServers: isLasting ? null : loginServers, ignored });
}

export async function upgradeBroker(count: number, how: Ending, build: string, root: string): Promise<Outcome> {
  const nodes = await ReleasedNodes.prepare(root, count);
  const { bootstrapServers, loginServers } = nodes;
  try {
    const before = await fill(nodes, build, false);
    const left = await leaveTransactions(nodes);
    await nodes.stop(how);
    nodes.beginLogs();
    await nodes.start(projectDir);
    const now = await readBack({ client: current, bootstrapServers, loginServers, ignored });
    const wrong = [...differencesOf(before, now), ...(await finishTransactions(current, nodes, left))];
    await nodes.stop("cleanly");
    wrong.push(...nodes.errors());
    if (count === 1 && wrong.length === 0) wrong.push(...(await noticesDamage(nodes, before)));
    return { lineCount: before.length, wrong };
  } finally {
    await nodes.stop("by kill -9");
  }
}

/** Fills a directory with the build of a release. Returns the paths in it that belong into the sample. */
export async function fillBrokerSample(build: string, root: string): Promise<string[]> {
  const nodes = await ReleasedNodes.prepare(root, 1);
  try {
    const lines = await fill(nodes, build, true);
    await nodes.stop("cleanly");
    writeFileSync(join(root, sampleLines), `${lines.join("\n")}\n`);
    return [sampleLines, "remote", join("node-1", "data")];
  } finally {
    await nodes.stop("by kill -9");
  }
}

/**
 * Tests the comparison itself: deletes the records of a partition, which the comparison must notice. If it did not, its
 * other results would mean nothing.
 */
async function noticesDamage(nodes: ReleasedNodes, before: readonly string[]): Promise<string[]> {
  const { bootstrapServers, loginServers } = nodes;
  rmSync(join(nodes.nodes[0]!.dataDirectory, "codec-zstd-1"), { recursive: true });
  // With its inventory, the broker would report the loss before the comparison could.
  rmSync(join(nodes.nodes[0]!.dataDirectory, "log-inventory"));
  await nodes.start(projectDir);
  const found = differencesOf(before, await readBack({ client: current, bootstrapServers, loginServers, ignored }));
  const isNoticed = found.some((text) => text.includes("records"));
  return isNoticed ? [] : ["the comparison does not notice a lost partition"];
}
