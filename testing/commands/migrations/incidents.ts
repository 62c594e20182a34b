// Carries out the steps that could harm the application or the readers of its copies.
import { setTimeout as delay } from "node:timers/promises";
import type { Application } from "./application.ts";
import { accountsTable } from "./changes.ts";
import { commitIntervalMs } from "./copies.ts";
import type { CopyReader } from "./copy-reader.ts";
import type { Pipeline } from "./pipeline.ts";
import type { Incident } from "./plan.ts";
import { shortGraceMs } from "./shared-worker.ts";
import type { SlowCatalog } from "./slow-catalog.ts";
import type { Source, Trace } from "./sources.ts";

export interface Scene {
  readonly source: Source;
  readonly pipeline: Pipeline;
  readonly application: Application;
  readonly reader: CopyReader;
  readonly slowCatalog: SlowCatalog | null;
  readonly lakeSink: string;
  readonly trace: Trace;
}

type Of<Kind> = Extract<Incident, { readonly kind: Kind }>;

/** Resolves with what has happened, for the summary of the run. */
export async function causeIncident(scene: Scene, incident: Incident): Promise<string> {
  const { pipeline, reader } = scene;
  await pipeline.until(async () => ((await reader.look()) ? null : "the copies do not get all accounts"));
  switch (incident.kind) {
    case "stall resync":
      return stallResync(scene);
    case "lose key":
      return loseKey(scene, incident);
    case "stop in commit":
      return stopInCommit(scene, incident);
    case "fork":
      return fork(scene, incident);
  }
}

/** A paused source stands for a large table: its reading keeps its lock, and the sinks have only some of the rows. */
async function stallResync({ pipeline, reader, source }: Scene): Promise<string> {
  const isStalled = await pipeline.pauseInResync(accountsTable);
  const column = { name: "note", type: "int", isRequired: false, default: null } as const;
  await Promise.all([
    source.apply([{ kind: "add column", table: accountsTable, column }], false),
    delay(commitIntervalMs * 1.2).then(() => reader.look()),
  ]);
  await pipeline.setSource("resume");
  return isStalled ? "migrations in a stalled resync" : "migrations just after a resync";
}

async function loseKey({ application, source }: Scene, { key, ms, table }: Of<"lose key">): Promise<string> {
  await application.whileKeyless(table, async () => {
    await source.apply([{ kind: "drop key", table }], false);
    await application.touch(table);
    await delay(ms);
    await application.touch(table);
    await source.apply([{ kind: "add key", table, key }], false);
  });
  return "dropped keys";
}

async function stopInCommit(scene: Scene, { held }: Of<"stop in commit">): Promise<string> {
  const { lakeSink, pipeline, trace } = scene;
  const catalog = scene.slowCatalog!;
  catalog.holdNextCommit(held);
  await pipeline.until(async () => (catalog.release === null ? "the lake's sink does not commit" : null));
  trace(`${lakeSink} is restarted while the ${held} of a commit is held`);
  await Promise.all([pipeline.restartTask(lakeSink), delay(3 * shortGraceMs).then(catalog.release)]);
  return "tasks stopped in a commit";
}

async function fork({ application, pipeline, source, trace }: Scene, { how, lost }: Of<"fork">): Promise<string> {
  const outage: Source["outage"] = async (work) => {
    await application.writer.stop();
    await source.outage(work);
    application.writer.start();
  };
  trace("the database crashes, and its disk is copied");
  await outage((server) => server.save());
  await source.apply(lost, false);
  await pipeline.untilSourceHasRead();
  trace(`${how}: the database goes back to that copy`);
  await outage((server) => server.goBack(how));
  return `${how}s`;
}
