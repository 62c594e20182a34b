// Applies a random sequence of edits to a project, with records, added partitions, expired input and kills between them.
// Each table must then be SQLite's answer to the last accepted query, and during an apply that of the old or the new one.
import { setTimeout as delay } from "node:timers/promises";
import { Producer } from "@blumfeld/client";
import { errorMessage, seededRandom } from "@blumfeld/core/base";
import { Choices } from "../compat/sql/random/choices.ts";
import type { SeedOutcome } from "../seeded/checks.ts";
import { formatRows, plainRows } from "../sql-tables/sqlite-result.ts";
import { columnsOf, type Edit, filesOf, type Project, plainQueryOf, randomEdit, randomProject } from "./project.ts";
import { type Row, type Site, startSite } from "./site.ts";

const editCount = 4;
const settleMsMax = 30_000;
const lookEveryMs = 50;

class Sequence {
  readonly trace: string[] = [];
  readonly #choice: Choices;
  readonly #site: Site;
  /** All records that were ever sent, as rows of SQLite's table. */
  readonly #input: unknown[][] = [];
  #project: Project;
  #hasExpired = false;

  constructor(choice: Choices, site: Site) {
    this.#choice = choice;
    this.#site = site;
    this.#project = randomProject(choice);
  }

  async run(): Promise<void> {
    const choice = this.#choice;
    this.trace.push(filesOf(this.#project, this.#site.catalog && "…")["tables.sql"]!);
    const { code, error } = await this.#apply(this.#project);
    if (code !== 0) throw new Error(`the first apply has failed: ${error}`);
    for (let count = 0; count < editCount; count++) {
      await this.#send();
      if (choice.is(8)) await this.#kill(choice.below(300));
      await this.#settle([this.#project]);
      if (count >= 2 && choice.is(4)) await this.#expire();
      await this.#edit(randomEdit(this.#project, choice));
    }
    await this.#send();
    await this.#settle([this.#project]);
  }

  #apply(project: Project) {
    return this.#site.apply(filesOf(project, this.#site.catalog));
  }

  async #send(): Promise<void> {
    const choice = this.#choice;
    const orNull = <Value>(value: Value): Value | null => (choice.is(8) ? null : value);
    await using producer = new Producer({ ...this.#site.cluster, lingerMs: 0 });
    const count = 10 + choice.below(30);
    for (let sent = 0; sent < count; sent++) {
      const row = { a: orNull(choice.below(8)), b: orNull(choice.of(["x", "y", "z"])), c: orNull(choice.below(1000)) };
      await producer.send({ topic: "input", key: `${row.a}`, value: JSON.stringify(row) });
      this.#input.push([row.a, row.b, row.c, null, "1970-01-01 00:00:00"]);
    }
    this.trace.push(`${count} records`);
  }

  async #kill(afterMs: number, interrupted?: Promise<unknown>): Promise<void> {
    this.trace.push(`the gateway is killed after ${afterMs} ms`);
    await delay(afterMs);
    await this.#site.killGateway();
    await interrupted;
    await this.#site.restartGateway();
  }

  /** Only records that a checkpoint has stored may go, and a table's rows are visible only after that checkpoint. */
  async #expire(): Promise<void> {
    this.trace.push("the first record expires");
    await delay(3 * this.#project.checkpointMs);
    const places = Array.from({ length: this.#project.partitions }, (_, partition) => ({ topic: "input", partition }));
    const ends = await this.#site.admin.listOffsets(places.map((place) => ({ ...place, spec: "latest" })));
    const { partition } = ends.find(({ offset }) => offset > 0)!;
    await this.#site.admin.deleteRecords([{ topic: "input", partition, beforeOffset: 1 }]);
    this.#hasExpired = true;
  }

  async #edit({ effect, name, project }: Edit): Promise<void> {
    const versions = [this.#project, project];
    this.trace.push(`${name}: ${JSON.stringify(project)}`);
    if (this.#choice.is(3)) {
      await this.#watching(versions, this.#kill(this.#choice.below(2500), this.#apply(project)));
      await this.#settle(versions);
    }
    const { code, error, out } = await this.#watching(versions, this.#apply(project));
    this.trace.push(`${out}`.trim());
    const isChanged = plainQueryOf(project) !== plainQueryOf(this.#project);
    const isRefused = effect === "is refused" || (this.#hasExpired && isChanged);
    if (isRefused !== (code !== 0)) throw new Error(`the apply has ended with ${code}: ${error}`);
    if (effect === "keeps" && out.includes("recompute")) throw new Error("a table has given up its state needlessly");
    if (!isRefused) this.#project = project;
    // No record is under way, so the tables must be right as soon as the command has ended.
    const difference = await this.#difference([this.#project]);
    if (difference !== null) throw new Error(`after the apply, ${difference}`);
  }

  /** Reads the tables again and again while `work` runs. */
  async #watching<Result>(versions: readonly Project[], work: Promise<Result>): Promise<Result> {
    let isDone = false;
    const done = work.finally(() => {
      isDone = true;
    });
    for (; !isDone; await Promise.race([delay(4 * lookEveryMs), done])) {
      const difference = await this.#difference(versions);
      if (difference === null) continue;
      await done;
      throw new Error(`during the apply, ${difference}`);
    }
    return done;
  }

  async #settle(versions: readonly Project[]): Promise<void> {
    for (const endMs = performance.now() + settleMsMax; ; await delay(lookEveryMs)) {
      // A part of the input may give the same answer as all of it, and a larger part another one.
      const isReading = await this.#site.hasUnreadRecords();
      const difference = isReading ? "a job has unread records" : await this.#difference(versions);
      if (difference === null) return;
      if (performance.now() > endMs) throw new Error(difference);
    }
  }

  /** Null if each table is the answer to one of these versions. */
  async #difference(versions: readonly Project[]): Promise<string | null> {
    const input = [{ name: "l", finalRows: this.#input }];
    const answers = versions.map((project) => formatRows(plainRows(plainQueryOf(project), input)));
    const textOf = (rows: readonly Row[], project: Project): string =>
      formatRows(rows.map((row) => columnsOf(project).map((column) => row[column] ?? null)));
    for (const [name, rows] of await this.#site.tables())
      if (!versions.some((project, at) => textOf(rows, project) === answers[at]))
        return `${name} has\n  ${textOf(rows, versions.at(-1)!)}\nand not\n  ${answers.join("\nor\n  ")}`;
    return null;
  }
}

export async function runEditsSeed(seed: number): Promise<SeedOutcome> {
  const choice = new Choices(seededRandom(seed));
  const undos: (() => unknown)[] = [];
  try {
    const site = await startSite(choice.is(4), (undo) => undos.unshift(undo));
    const sequence = new Sequence(choice, site);
    const failure = await sequence.run().then(
      () => null,
      (error: unknown) => `${errorMessage(error)}\n${site.log()}`,
    );
    return { failure, trace: sequence.trace.join("\n") };
  } finally {
    for (const undo of undos) await undo();
  }
}
