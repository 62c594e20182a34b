// Decides whether `blum topic delete` goes ahead, and tells the user what the deletion loses and leaves behind.
import { createInterface } from "node:readline/promises";
import type { Admin } from "@blumfeld/client";
import { ConnectClient } from "@blumfeld/connect/client";
import {
  type DeletionPreview,
  isServiceTopic,
  type PreviewedCluster,
  type PreviewServices,
  previewDeletion,
  previewUsers,
} from "@blumfeld/console/deletion-preview";
import { errorMessage } from "@blumfeld/core/base";
import { type HttpFetch, isDormant, plainFetch } from "@blumfeld/host/http";
import { type ConnectionFlags, clientOptionsOf } from "@blumfeld/terminal/connection/connection";
import { clusterIdOf } from "@blumfeld/terminal/connection/same-cluster";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { workerLogin } from "../connect/worker-flags.ts";
import { accessTo } from "../freshness/survey-pipelines.ts";
import { findRegistry } from "../records/schema-flags.ts";

export interface DeleteFlags extends ConnectionFlags {
  readonly dryRun?: boolean;
}

const serviceMsMax = 2000;

const unknownText = (error: unknown): string =>
  `Warning: what the deletion affects is unknown: ${plainText(errorMessage(error))}\n`;

/** Resolves with whether to delete. Rejects for a service's topic, and if the user declines. */
export async function confirmDeletion(io: CliIo, flags: DeleteFlags, admin: Admin, names: readonly string[]) {
  const described = await admin.describeTopics(names);
  const topics = described.filter(({ error }) => error === null);
  if (flags.dryRun === true) {
    const error = described.find((topic) => topic.error !== null)?.error;
    if (error != null) throw error;
    const preview = await previewOf(io, flags, admin, topics);
    report(io, flags, preview, () => `${previewText(preview)}Nothing was changed.\n`);
    return false;
  }
  if (topics.length === 0) return true;
  // A user may have the permission to delete a topic, and not that to look at its users.
  const preview = await previewOf(io, flags, admin, topics).catch((error: unknown) => {
    io.error(unknownText(error));
    return null;
  });
  if (preview !== null) io.error(previewText(preview));
  const owned = preview?.serviceTopics ?? topics.map(({ name }) => name).filter(isServiceTopic);
  if (owned.length > 0)
    throw new CliFailure(
      `a service stores its state in ${owned.join(", ")}, so nothing was deleted`,
      "stop that service, and add --yes to delete its state",
    );
  if (preview?.isMissed === true && io.isTerminal && process.stdin.isTTY) await requireConsent(names);
  return true;
}

async function requireConsent(names: readonly string[]): Promise<void> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // The terminal closes when the user presses Ctrl+C or Ctrl+D.
  const closed = new Promise<string>((resolve) => terminal.once("close", () => resolve("")));
  const typed = await Promise.race([closed, terminal.question(`Delete ${plainText(names.join(", "))}? [y/N] `)]);
  terminal.close();
  if (!/^y(es)?$/i.test(typed.trim())) throw new CliFailure("nothing was deleted", null, exitCode.failed);
}

/** The lines that say who uses a topic, for `blum topic truncate`. */
export async function usersText(io: CliIo, flags: ConnectionFlags, admin: Admin, topic: string): Promise<string> {
  try {
    return previewText({ ...(await previewUsers(await clusterOf(io, flags, admin), topic)), lost: null, stays: [] });
  } catch (error) {
    return unknownText(error);
  }
}

async function previewOf(io: CliIo, flags: DeleteFlags, admin: Admin, topics: Parameters<typeof previewDeletion>[1]) {
  return previewDeletion(await clusterOf(io, flags, admin), topics);
}

async function clusterOf(io: CliIo, flags: ConnectionFlags, admin: Admin): Promise<PreviewedCluster> {
  const [options, services] = await Promise.all([clientOptionsOf(io, flags), servicesOf(io, flags, admin)]);
  return { admin, options, services };
}

/** A request would start a dormant service, and one of another cluster may use topics of the same names. */
async function servicesOf(io: CliIo, flags: DeleteFlags, admin: Admin): Promise<PreviewServices> {
  const { clusterId } = await admin.describeCluster();
  const targetOf = async (name: "connect" | "sql" | "ksql") => {
    const access = accessTo(io, flags, name);
    if (await isDormant(access.url)) return null;
    // The preview names a service that does not respond as a gap, unless it was only guessed.
    const isOurs = await clusterIdOf(access, serviceMsMax).then(
      (theirs) => theirs === clusterId || (!theirs && access.origin !== "default"),
      () => access.origin !== "default",
    );
    const send = access.fetch ?? plainFetch;
    const fetch: HttpFetch = (url, init) => send(url, { ...init, signal: AbortSignal.timeout(serviceMsMax) });
    return isOurs ? { url: access.url, fetch } : null;
  };
  const [connect, sql, ksql, registry] = await Promise.all([
    targetOf("connect"),
    targetOf("sql"),
    targetOf("ksql"),
    findRegistry(io, flags),
  ]);
  return {
    registry: registry?.client ?? null,
    connect: connect && new ConnectClient({ ...connect, ...workerLogin(io, flags) }),
    targets: { connect, sql, ksql },
  };
}

function previewText({ effects, hit, lost, stays }: Omit<DeletionPreview, "isMissed" | "serviceTopics">): string {
  const newest = lost?.toMs == null ? "" : `, the newest from ${new Date(lost.toMs).toISOString().slice(0, 19)}Z`;
  const count = lost?.offsets == null ? "an unknown number of" : `up to ${lost.offsets.toLocaleString("en")}`;
  const lines = [
    ...(lost === null ? [] : [`The deletion loses ${count} records${newest}.`]),
    ...effects.filter(({ level }) => level !== "info").map(({ text }) => text),
    ...hit.map(({ about, text }) => `The ${about.kind} \`${about.name}\` ${text}.`),
    ...(stays.length === 0 ? [] : [`These stay: ${stays.join(", ")}.`]),
  ];
  return lines.map((line) => `${plainText(line)}\n`).join("");
}
