// Turns a seed into a plan: the pipeline, and what happens to its database, its topics and its worker. Does no I/O.
import { seededRandom } from "@blumfeld/core/base";
import type { Change, Engine, Harm } from "./changes.ts";
import type { Fork } from "./forking-server.ts";
import { type Dice, pick, RandomTables, type TableRules } from "./random-tables.ts";
import type { HeldPart } from "./slow-catalog.ts";

export interface Setup extends TableRules {
  /** PostgreSQL 18 in place of Debian's. */
  readonly isNewest: boolean;
  /** Such a seed has a database server of its own. */
  readonly forks: boolean;
  /** Such a seed needs a worker that soon gives up a task which does not stop. */
  readonly stopsInCommit: boolean;
  readonly hasSqlJob: boolean;
  readonly hasVisits: boolean;
  /** Whether PostgreSQL's connector does without event triggers, as it must for a user with few permissions. */
  readonly guardPolls: boolean;
  readonly isExactlyOnce: boolean;
  /** Of a new topic. */
  readonly partitionCount: number;
  readonly hasTombstones: boolean;
  readonly publication: "filtered" | "all_tables";
  readonly jdbc: {
    readonly sink: "JdbcSink" | "DebeziumJdbcSink";
    readonly engine: "postgresql" | "mariadb";
    readonly taskCount: number;
  };
}

export type TopicEvent = { readonly table: string } & (
  | { readonly kind: "add partitions" | "recreate topic"; readonly count: number }
  | { readonly kind: "delete records" }
);

export type Incident =
  | { readonly kind: "stall resync" }
  | { readonly kind: "lose key"; readonly table: string; readonly key: readonly string[]; readonly ms: number }
  | { readonly kind: "stop in commit"; readonly held: HeldPart }
  | { readonly kind: "fork"; readonly how: Fork; readonly lost: readonly Change[] };

export type Step =
  | { readonly kind: "incident"; readonly incident: Incident }
  | TopicEvent
  | { readonly kind: "change"; readonly changes: readonly Change[]; readonly isTransaction: boolean }
  | { readonly kind: "wait"; readonly ms: number }
  | { readonly kind: "catch up" }
  | { readonly kind: "request resync"; readonly table: string }
  /** The sinks rest while the steps are taken, and the event comes when the topics have their records. */
  | {
      readonly kind: "rest";
      readonly how: "pause" | "stop";
      readonly steps: readonly Step[];
      readonly event: TopicEvent;
    }
  /** The worker is killed during `racing`, and started again after `meanwhile`. */
  | { readonly kind: "kill"; readonly racing: readonly Step[]; readonly meanwhile: readonly Step[] };

/** After its steps, the copies are judged, repaired, and judged again. */
export interface Round {
  readonly steps: readonly Step[];
  readonly harms: Readonly<Record<string, Harm>>;
}

export interface Plan {
  readonly seed: number;
  readonly setup: Setup;
  /** What the database has before the connectors exist. */
  readonly start: readonly Change[];
  readonly rounds: readonly Round[];
}

const engines: readonly Engine[] = ["postgresql", "mariadb", "postgresql", "mariadb", "postgresql", "mongodb"];

/**
 * What needs a further process goes by the seed's number. So any thirteen seeds in a row have some of each, and the
 * seeds 3 to 6, which CI runs, stay short.
 */
function setupOf(seed: number, dice: Dice): Setup {
  const family = engines[seed % engines.length]!;
  const isFromConda = Math.ceil(seed / engines.length) % 2 === 0;
  const engine = family === "mariadb" && isFromConda ? "mysql" : family;
  const hasSql = engine !== "mongodb";
  const forks = hasSql && seed % 13 >= 10;
  const stopsInCommit = [7, 8].includes(seed % 13);
  return {
    engine,
    isNewest: engine === "postgresql" && isFromConda,
    forks,
    stopsInCommit,
    hasSqlJob: hasSql && seed % 11 >= 9,
    hasVisits: hasSql && seed % 5 === 4,
    guardPolls: engine === "postgresql" && seed % 5 === 3,
    // In the mode `manual`, a lost log fails the task.
    isAutomatic: dice.below(2) === 0 || forks,
    hasIndex: dice.below(engine === "mongodb" ? 2 : 5) === 0,
    isExactlyOnce: dice.below(4) === 0 && !stopsInCommit,
    partitionCount: pick(dice, [1, 1, 2, 3]),
    hasTombstones: dice.below(2) === 0,
    publication: pick(dice, ["filtered", "all_tables"] as const),
    jdbc: {
      sink: pick(dice, ["JdbcSink", "DebeziumJdbcSink"] as const),
      engine: pick(dice, ["postgresql", "mariadb"] as const),
      taskCount: pick(dice, [1, 1, 2, 3]),
    },
  };
}

class Steps {
  /** How many of a hundred steps are migrations, and how many are events of topics. */
  odds = { migrations: 0, events: 0 };
  readonly #dice: Dice;
  readonly #tables: RandomTables;

  constructor(dice: Dice, tables: RandomTables) {
    this.#dice = dice;
    this.#tables = tables;
  }

  some(countMax: number, hasWorker: boolean): Step[] {
    return Array.from({ length: 1 + this.#dice.below(countMax) }, () => this.#one(hasWorker)).flat();
  }

  #one(hasWorker: boolean): Step[] {
    const dice = this.#dice;
    const { events, migrations } = this.odds;
    const draw = dice.below(100);
    if (draw < migrations) return this.#ofSchema(this.#tables.migration());
    if (draw < migrations + events) return this.#aroundEvent(hasWorker);
    const other = dice.below(20);
    if (other < 4) return this.#ofSchema(this.#tables.harmless());
    if (other < 7) return [{ kind: "wait", ms: dice.below(400) }];
    if (other < 8 && hasWorker) return [{ kind: "catch up" }];
    if (other < 9 && hasWorker) return [{ kind: "request resync", table: this.#tables.anyName() }];
    return [this.#ofRows()];
  }

  #ofRows(table?: string): Step {
    return { kind: "change", changes: this.#tables.rowChanges(table), isTransaction: this.#dice.below(2) === 0 };
  }

  /** A migration that no change of a row follows is the hardest to find. */
  #ofSchema(changes: readonly Change[]): Step[] {
    const step: Step = { kind: "change", changes, isTransaction: this.#dice.below(3) === 0 };
    return this.#dice.below(2) === 0 ? [step] : [step, this.#ofRows()];
  }

  #aroundEvent(hasWorker: boolean): Step[] {
    const dice = this.#dice;
    const table = this.#tables.anyName();
    const event = pick<TopicEvent>(dice, [
      { kind: "add partitions", table, count: 1 + dice.below(2) },
      { kind: "recreate topic", table, count: 1 + dice.below(3) },
      { kind: "delete records", table },
    ]);
    this.#tables.harm(table, "damage");
    // The lost records may be those that tell of a migration, or of the table's end.
    const steps = dice.below(3) === 0 ? this.#ofSchema(this.#tables.migration(table)) : [this.#ofRows(table)];
    if (!hasWorker || dice.below(3) === 0) return [...steps, event, this.#ofRows()];
    return [{ kind: "rest", how: pick(dice, ["pause", "stop"] as const), steps, event }, this.#ofRows()];
  }
}

function incidentsOf(setup: Setup, dice: Dice, tables: RandomTables): Step[] {
  const incidents: Incident[] = [];
  // An index needs a key for the ids of its documents.
  if (setup.engine === "mongodb" || setup.hasIndex || dice.below(2) === 0) incidents.push({ kind: "stall resync" });
  else incidents.push({ kind: "lose key", ...tables.lostKey(), ms: dice.below(2500) });
  if (setup.stopsInCommit)
    incidents.push({ kind: "stop in commit", held: pick(dice, ["request", "response"] as const) });
  if (setup.forks)
    incidents.push({ kind: "fork", how: pick(dice, ["restore", "failover"] as const), lost: tables.lostChanges() });
  return incidents.map((incident) => ({ kind: "incident", incident }));
}

export function planOf(seed: number): Plan {
  const dice = seededRandom(seed);
  const setup = setupOf(seed, dice);
  const tables = new RandomTables(dice, setup);
  const start = [...tables.newTable(), ...tables.newTable()];
  const steps = new Steps(dice, tables);
  // A notice excuses any difference of its table, so many rounds have few harmful steps, or none.
  const drawOdds = () => ({ migrations: pick(dice, [0, 10, 20, 35]), events: pick(dice, [0, 0, 6, 15]) });
  steps.odds = drawOdds();
  const first: Step[] = dice.below(4) === 0 ? [] : [{ kind: "catch up" }];
  const some = (hasWorker: boolean): Step[] => [...steps.some(4, hasWorker), ...steps.some(4, hasWorker)];
  // Seeds that share a worker wait for each other at its kill, so each has one, and has it early.
  first.push(...some(true), { kind: "kill", racing: some(false), meanwhile: steps.some(4, false) }, ...some(true));
  const rounds = [{ steps: first, harms: tables.endRound() }];
  steps.odds = drawOdds();
  const second = [...steps.some(4, true), ...incidentsOf(setup, dice, tables), ...steps.some(4, true)];
  rounds.push({ steps: second, harms: tables.endRound() });
  return { seed, setup, start, rounds };
}
