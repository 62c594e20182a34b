// Carries out the plan of one seed. After each round it judges the copies, repairs them, and judges them again.
import { setTimeout as delay } from "node:timers/promises";
import type { ShownNotice } from "@blumfeld/service/notices";
import type { SeedOutcome } from "../seeded/checks.ts";
import { Application } from "./application.ts";
import { accountsTable, tableNames, visitsTable } from "./changes.ts";
import {
  type Copy,
  changesSinks,
  jdbcCopy,
  lakeCopy,
  lakeRowsOf,
  type Parts,
  searchCopy,
  sourceConnector,
} from "./copies.ts";
import { CopyReader } from "./copy-reader.ts";
import { causeIncident, type Scene } from "./incidents.ts";
import { faultOf, namesTable, noticeLine } from "./judge.ts";
import { Pipeline } from "./pipeline.ts";
import type { Plan, Round, Step } from "./plan.ts";
import type { Servers } from "./servers.ts";
import type { SharedWorker } from "./shared-worker.ts";
import { SlowCatalog } from "./slow-catalog.ts";
import { openSource, type Trace } from "./sources.ts";
import { type SqlJob, startSqlJob } from "./sql-job.ts";
import { Topics } from "./topics.ts";
import { Waits } from "./waits.ts";

/** PostgreSQL's connector looks at the catalog every three seconds. A false alarm needs this long to show. */
const catalogLookMs = 4000;
/** On a busy machine it looks far less often. So a fault counts only when it has stood for a minute. */
const faultLooksMax = 30;
const lookPauseMs = 2000;

export interface Surroundings {
  readonly servers: Servers;
  readonly worker: SharedWorker;
  readonly hasSearch: boolean;
}

interface Findings {
  /** How many copies were equal at the end of a round, how many had a notice, and how often the reader has looked. */
  readonly counts: { equal: number; noticed: number; looks: number };
  readonly waits: Waits;
  readonly incidents: string[];
}

export type Outcome = SeedOutcome & Findings;

interface Run extends Scene, Findings {
  readonly plan: Plan;
  readonly worker: SharedWorker;
  readonly sourceName: string;
  readonly topics: Topics;
  readonly copies: readonly Copy[];
  /** The tables that may have a notice. A late one belongs to an earlier round, unless a repair has followed that. */
  readonly harmed: Set<string>;
  /** When a table was last created or altered. */
  alteredMs: number;
}

type Notices = ReadonlyMap<string, readonly ShownNotice[]>;

export async function runSeed(plan: Plan, surroundings: Surroundings): Promise<Outcome> {
  const { seed, setup } = plan;
  const lines = [`seed ${seed}: ${JSON.stringify(setup)}`];
  const trace: Trace = (line) => void lines.push(`${new Date().toISOString().slice(11, 23)}  ${line}`);
  const findings = { counts: { equal: 0, noticed: 0, looks: 0 }, waits: new Waits(), incidents: [] };
  let failure: string | null = null;
  try {
    await runPlan(plan, surroundings, findings, trace);
  } catch (error) {
    // If the cleaning up has failed too, the first error is the one that matters.
    const { message, suppressed } = error as Error & { readonly suppressed?: Error };
    failure = suppressed?.message ?? message;
  } finally {
    surroundings.worker.leave();
  }
  const faults = [findings.waits.fault, failure].filter((fault) => fault !== null);
  return { failure: faults.join("\n  ") || null, trace: lines.join("\n"), ...findings };
}

async function runPlan(plan: Plan, surroundings: Surroundings, findings: Findings, trace: Trace): Promise<void> {
  const { hasSearch, servers, worker } = surroundings;
  const { seed, setup } = plan;
  const { waits } = findings;
  const name = `s${seed}`;
  await using slowCatalog = setup.stopsInCommit ? await SlowCatalog.start(servers.catalogUrl) : null;
  await using source = await openSource({ servers, worker, setup, name, waits, trace });
  const application = new Application({
    source,
    waits,
    hasVisits: setup.hasVisits,
    migratedTables: async () => tableNames,
  });
  await source.apply(plan.start, false);
  await application.createTables();
  const parts = { servers, source, setup, name, serverId: 3 + seed, catalogUrl: slowCatalog?.url };
  const lake = lakeCopy(parts);
  const tables = [lake, await jdbcCopy(parts)];
  const copies = hasSearch && setup.hasIndex ? [...tables, await searchCopy(parts)] : tables;
  const topics = new Topics(servers, `${name}.${source.namespace}.`, trace);
  const capture = sourceConnector(parts);
  const sinks = copies.map(({ sink }) => sink);
  const otherSinks = changesSinks(parts);
  const pipeline = new Pipeline({ worker, source, topics, sourceConnector: capture, sinks, otherSinks, trace });
  const reader = new CopyReader(tables);
  const scene = { source, pipeline, application, reader, slowCatalog, lakeSink: lake.sink.name, trace };
  const run = {
    ...scene,
    ...findings,
    plan,
    worker,
    sourceName: capture.name,
    topics,
    copies,
    harmed: new Set<string>(),
    alteredMs: 0,
  };
  if (setup.engine === "postgresql") await application.readAnnouncement(capture.config);
  {
    await using writing = application.writer;
    await using reading = reader.repeater;
    writing.start();
    await pipeline.create();
    reading.start();
    const [first, ...later] = plan.rounds;
    await runRound(run, first!);
    await using job = setup.hasSqlJob ? await startSqlJob(parts) : null;
    for (const round of later) await runRound(run, round);
    await writing.stop();
    trace("judging the application's tables");
    await pipeline.until(() => faultOfOwnTables(run, parts, job));
  }
  findings.counts.looks = reader.lookCount;
  throwIfHarmed(run);
  await pipeline[Symbol.asyncDispose]();
}

function throwIfHarmed({ application, reader }: Run): void {
  const failure = application.writer.failure ?? reader.repeater.failure;
  if (failure !== null) throw new Error(failure);
}

/** Nothing happens to the application's own tables that would excuse a difference. */
async function faultOfOwnTables({ copies, source }: Run, parts: Parts, job: SqlJob | null): Promise<string | null> {
  const { name, servers, setup } = parts;
  const accounts = await source.rowsOf(accountsTable);
  for (const { rowsOf, title } of job === null ? copies : [...copies, job]) {
    const fault = faultOf(accountsTable, accounts, { title, rows: await rowsOf(accountsTable), notices: [] }, false);
    if (fault !== null) return fault;
  }
  if (!setup.hasVisits) return null;
  // A log of changes has repeats after a kill, and keeps the rows that the database has lost in a fork.
  const visits = await source.rowsOf(visitsTable);
  const logged = await lakeRowsOf(servers, name, `${visitsTable}_changes`, "DISTINCT after.*");
  const rows = logged.filter(({ id }) => (setup.forks ? visits.some((visit) => visit.id === id) : id !== null));
  return faultOf(visitsTable, visits, { title: "the lake", rows, notices: [] }, false);
}

async function runRound(run: Run, { harms, steps }: Round): Promise<void> {
  const { copies, counts, harmed, pipeline, plan, trace } = run;
  await takeSteps(run, steps);
  const tables = Object.keys(harms);
  for (const [table, harm] of Object.entries(harms))
    if (harm === "damage" || (harm === "migration" && !plan.setup.isAutomatic)) harmed.add(table);
  trace(`judging, after ${JSON.stringify(harms)}`);
  if (plan.setup.engine === "postgresql") await delay(Math.max(0, run.alteredMs + catalogLookMs - performance.now()));
  const notices = await judge(run, tables);
  for (const [connector, own] of notices) for (const notice of own) trace(`${connector}: ${noticeLine(notice)}`);
  for (const table of tables)
    for (const copy of copies) counts[noticesFor(run, notices, copy, table).length === 0 ? "equal" : "noticed"]++;
  const noticed = tables.filter((table) => copies.some((copy) => noticesFor(run, notices, copy, table).length > 0));
  if (noticed.length === 0) return;
  for (const table of noticed) {
    await followAdvice(run, notices, table);
    await pipeline.mustResync(table);
    harmed.delete(table);
  }
  if (copies.some(({ prepareRepair }) => prepareRepair !== undefined)) {
    // An index may meet a field's new type only in the rows of the reading, and then says what it needs.
    await pipeline.untilSourceHasRead();
    await pipeline.untilAtRest();
    const later = await pipeline.notices();
    for (const table of noticed) if (await followAdvice(run, later, table)) await pipeline.mustResync(table);
  }
  trace("judging, after the repair");
  await judge(run, tables);
}

/** Does what the sinks' notices ask for before a resync. Resolves with whether there was anything to do. */
async function followAdvice({ copies }: Run, notices: Notices, table: string): Promise<boolean> {
  let hasActed = false;
  for (const copy of copies)
    for (const notice of notices.get(copy.sink.name)!)
      if (namesTable(notice, table) && (await copy.prepareRepair?.(table, notice.text))) hasActed = true;
  return hasActed;
}

async function takeSteps(run: Run, steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    throwIfHarmed(run);
    await takeStep(run, step);
  }
}

async function takeStep(run: Run, step: Step): Promise<void> {
  const { pipeline, source, topics, trace, worker } = run;
  switch (step.kind) {
    case "change":
      await source.apply(step.changes, step.isTransaction);
      if (step.changes.some(({ kind }) => !/^(insert|update|delete|move)$/.test(kind)))
        run.alteredMs = performance.now();
      return;
    case "incident":
      run.incidents.push(await causeIncident(run, step.incident));
      run.alteredMs = performance.now();
      return;
    case "wait":
      return delay(step.ms);
    case "catch up":
      await pipeline.untilSourceHasRead();
      await pipeline.untilAtRest();
      return trace("the sinks have caught up");
    case "request resync":
      // The connector refuses during its snapshot, and for a table that it has not found yet.
      return void (await pipeline.resync(step.table));
    case "rest":
      await pipeline.setSinks(step.how);
      await takeSteps(run, step.steps);
      await pipeline.untilSourceHasRead();
      await topics.apply(step.event);
      return pipeline.setSinks("resume");
    case "kill":
      await worker.crash(
        () => takeSteps(run, step.racing),
        () => {
          trace("the worker is killed");
          return takeSteps(run, step.meanwhile);
        },
      );
      run.alteredMs = performance.now();
      return trace("the worker is back");
    default:
      return topics.apply(step);
  }
}

const noticesFor = ({ sourceName }: Run, notices: Notices, { sink }: Copy, table: string): ShownNotice[] =>
  [sourceName, sink.name].flatMap((name) => notices.get(name)!).filter((notice) => namesTable(notice, table));

/** Throws if a fault stands. Otherwise returns the notices of a moment at which the whole pipeline was at rest. */
async function judge(run: Run, tables: readonly string[]): Promise<Notices> {
  const { copies, pipeline, source } = run;
  await pipeline.untilSourceHasRead();
  for (let look = 1; ; look++) {
    const before = await pipeline.untilAtRest();
    const notices = await pipeline.notices();
    // A notice that passes cannot stand for a difference that stays.
    const strays = [...notices.values()]
      .flat()
      // A table without a key has notices about its repeated rows.
      .filter((notice) => !namesTable(notice, visitsTable) && !namesTable(notice, `${visitsTable}_changes`))
      .filter((notice) => notice.isPassing === true || !tables.some((table) => namesTable(notice, table)));
    const faults = strays.map((notice) => `a notice has no cause: ${noticeLine(notice)}`);
    for (const table of tables) {
      const sourceRows = await source.rowsOf(table);
      for (const copy of copies) {
        const state = {
          title: copy.title,
          rows: await copy.rowsOf(table),
          notices: noticesFor(run, notices, copy, table),
        };
        faults.push(faultOf(table, sourceRows, state, run.harmed.has(table)) ?? "");
      }
    }
    if ((await pipeline.untilAtRest()) !== before) faults.push("the topics do not come to rest");
    const found = faults.filter((fault) => fault !== "");
    if (found.length === 0) return notices;
    if (look === faultLooksMax) throw new Error(found.join("\n  "));
    await delay(lookPauseMs);
  }
}
