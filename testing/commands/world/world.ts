// One world: a machine with its users, the work that runs on it, and the orders that were acknowledged.
import { once } from "node:events";
import { existsSync, mkdtempSync, realpathSync, renameSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MovingPeer } from "../../support/moving-peer.ts";
import { type Evidence, judge, type Order, type Verdict } from "./judge.ts";
import { Clocks, hourMs } from "./machine/clocks.ts";
import { Machine } from "./machine/machine.ts";
import type { Site } from "./machine/site.ts";
import { Users } from "./machine/users.ts";
import { type Hold, type Move, ordersTopic, type Part, type Row, type Work } from "./parts/part.ts";
import { poll } from "./waiting.ts";

const batchSize = 6;
const customerCount = 5;
const rowGapMs = 1000;
const statusLengthMax = 700;
const hurryAfterMs = 8000;
/** After a move all processes start at once, and fast clocks would let their connections time out. */
const hurryAfterMoveMs = 40_000;
/** Longer than a group's session timeout, for which the successor of a killed process may wait. */
const sessionMsMax = 48_000;

/** Where an order lies in `ordersTopic`. */
interface Position {
  readonly id: number;
  readonly step: number;
  readonly partition: number;
  readonly offset: number;
}

interface Holding {
  readonly state: Hold;
  /** By a correct clock. */
  readonly sinceMs: number;
  release(): unknown;
}

export class World implements AsyncDisposable {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-world-")));
  readonly clocks = new Clocks(this.folder);
  readonly machine: Machine;
  readonly users: Users;
  /** What is wrong, by the name of the part. A part with a fault is left alone. */
  readonly faults = new Map<string, string>();
  /** The parts that have lost input, and have not said so yet. */
  readonly owedNotices = new Set<string>();
  readonly positions: Position[] = [];
  /** By the name of a part, why it has stopped aloud in this step. */
  readonly aloud = new Map<string, string>();
  /** The recoveries of this step that were timed: what, and how many real seconds. */
  readonly recoveries: [string, number][] = [];
  /** The parts that are not running. */
  readonly held = new Map<Part, Holding>();
  /** The machines of outside systems, by their names. */
  readonly peers = new Map<string, MovingPeer>();
  /** The parts that the running build does not have. */
  absentParts: readonly Part[] = [];
  partitionCount = 2;
  /** How often the primary site has changed. */
  moveCount = 0;
  /** When each step began, by a correct clock. */
  readonly #stepTimesMs = [this.clocks.trueMs];
  readonly #works = new Map<Part, Work>();
  readonly #orders: Order[] = [];
  readonly #outputs = new Map<Part, readonly number[]>();
  readonly #endings: (() => unknown)[] = [];
  readonly #excused = new Map<Part, ReadonlySet<number>>();
  /** By the name of a part, the last step that has given it cause for a notice. */
  readonly #noticeCauses = new Map<string, number>();
  /** The last move of this step, for each part that has not been found right since. */
  readonly #moves = new Map<Part, Move>();
  #rowMs = 0;

  constructor(build: string, release: string | null) {
    this.machine = new Machine(build, release, this.folder);
    this.users = new Users(this.machine);
  }

  /** Releases up to 0.4 do not say up to when an output is complete. */
  get reportsFreshness(): boolean {
    return existsSync(join(this.machine.build, "core/freshness"));
  }

  get hasCutOffWork(): boolean {
    return [...this.held.values()].some(({ state }) => state === "cut off");
  }

  get step(): number {
    return this.#stepTimesMs.length - 1;
  }

  beginStep(): void {
    this.#stepTimesMs.push(this.clocks.trueMs);
    this.aloud.clear();
    this.recoveries.length = 0;
  }

  noteRecovery(what: string, startMs: number): void {
    if (this.faults.size === 0) this.recoveries.push([what, (performance.now() - startMs) / 1000]);
  }

  get lastOrderId(): number {
    return this.#orders.length;
  }

  /** From now on, the users are given this site. */
  moveTo(site: Site, isUnplanned: boolean): void {
    this.machine.site = site;
    this.moveCount++;
    const held = [...this.held.keys()].map(({ name }) => name);
    for (const part of this.#works.keys()) this.#moves.set(part, { held, isUnplanned, lastOrderId: this.lastOrderId });
  }

  async start(parts: readonly Part[]): Promise<void> {
    await this.machine.site.start();
    await this.users.replaceMemberPassword();
    await this.users.createTopic(ordersTopic, this.partitionCount);
    await this.startParts(parts);
  }

  async startParts(parts: readonly Part[]): Promise<void> {
    const present = parts.filter(({ neededPath = "." }) => existsSync(join(this.machine.build, neededPath)));
    this.absentParts = parts.filter((part) => !present.includes(part));
    for (const part of present) this.excuse(part, this.positions);
    await Promise.all(
      present.map((part) => this.attempt(part.name, async () => this.#works.set(part, await part.start(this)))),
    );
  }

  /** Notes a failure of `action` as a fault of `name`. */
  async attempt(name: string, action: () => Promise<unknown>): Promise<void> {
    try {
      await action();
    } catch (error) {
      this.faults.set(name, (error as Error).message);
    }
  }

  async forEachWork(action: (work: Work, part: Part) => Promise<unknown>): Promise<void> {
    const sound = [...this.#works].filter(([{ name }]) => !this.faults.has(name));
    await Promise.all(sound.map(([part, work]) => this.attempt(part.name, () => action(work, part))));
  }

  async hold(part: Part, work: Work, state: Hold): Promise<void> {
    this.held.set(part, { state, sinceMs: this.clocks.trueMs, release: await work.holds![state]!() });
  }

  /** From now on, the part's output may lack these orders. */
  excuse(part: Part, orders: readonly Position[]): void {
    this.#excused.set(part, new Set([...(this.#excused.get(part) ?? []), ...orders.map(({ id }) => id)]));
  }

  giveNoticeCause(name: string): void {
    this.#noticeCauses.set(name, this.step);
  }

  /** A cause lasts into the next step, in which the work may read its record again. */
  hasNoticeCause(name: string, subject: string): boolean {
    // Every copy includes this compacted topic, whose tombstones it may miss in a day without a look.
    if (["backup", "standby"].includes(name) && subject.includes("_schemas")) return this.clocks.hasSkippedDay;
    // This sink appends to a file, so every crash may have repeated its lines.
    if (name === "avro-sink" && subject === "repeats") return true;
    return (this.#noticeCauses.get(name) ?? Number.NEGATIVE_INFINITY) >= this.step - 1;
  }

  /** Each row is at least a second later than the one before, and still in the past. */
  rowOf(id: number): Row {
    this.#rowMs = Math.max(this.#rowMs + rowGapMs, this.clocks.trueMs - hourMs);
    return { id, customer: `customer-${id % customerCount}`, ms: this.#rowMs };
  }

  recordsOf(topic: string, rows: readonly Row[]) {
    return rows.map((row) => ({ topic, timestamp: this.clocks.wallMs, value: JSON.stringify(row) }));
  }

  /** Gives the next orders to every part. `fields` are added to the first of them. */
  async placeOrders(fields: object = {}): Promise<void> {
    const placedMs = this.clocks.trueMs;
    const ids = Array.from({ length: batchSize }, (_, index) => this.#orders.length + index + 1);
    await this.send(ids.map((id, index) => ({ ...this.rowOf(id), ...(index === 0 && fields) })));
    this.#orders.push(...ids.map((id) => ({ id, step: this.step, placedMs, acknowledgedMs: this.clocks.trueMs })));
  }

  async send(rows: readonly Row[]): Promise<void> {
    await using producer = this.users.producer();
    await this.forEachWork(async (work) => work.accept?.(rows, producer));
    const records = this.recordsOf(ordersTopic, rows);
    const sent = await producer.send(
      records.map((record, index) => ({ ...record, partition: rows[index]!.id % this.partitionCount })),
    );
    this.positions.push(
      ...sent.map(({ offset, partition }, index) => ({ id: rows[index]!.id, step: this.step, partition, offset })),
    );
  }

  async sendRaw(value: string): Promise<void> {
    await using producer = this.users.producer();
    await producer.send({ topic: ordersTopic, partition: 0, timestamp: this.clocks.wallMs, value });
  }

  /** Waits until the output of each running part is right, and notes a fault if it does not become so. A long wait speeds up the clocks. */
  async judgeOutputs(hurryMsMax = sessionMsMax): Promise<void> {
    let isOver = false;
    let hurry: Promise<void> | undefined;
    const calmMs = this.#moves.size > 0 ? hurryAfterMoveMs : hurryAfterMs;
    const timer = setTimeout(() => {
      hurry = this.clocks.stride(hurryMsMax, () => isOver);
    }, calmMs);
    await this.#awaitOutputs();
    isOver = true;
    clearTimeout(timer);
    await hurry;
  }

  #awaitOutputs(): Promise<void> {
    return this.forEachWork(async (work, part) => {
      if (this.held.has(part)) return;
      const look = () =>
        this.#verdictOn(part, work).catch(
          (error): Verdict => ({ text: `the output cannot be read: ${error}`, isFinal: false }),
        );
      const verdict = await poll(look, (found) => found === null || found.isFinal);
      if (verdict === null) return;
      const status = (await work.status?.().catch(String)) ?? "none";
      const text = typeof status === "string" ? status : JSON.stringify(status);
      throw new Error(`${verdict.text}; its status: ${text.slice(0, statusLengthMax)}`);
    });
  }

  async evidenceOn(part: Part, work: Work): Promise<Evidence> {
    return {
      orders: this.#orders,
      output: await work.output(),
      outputBefore: this.#outputs.get(part) ?? [],
      step: this.step,
      nowMs: this.clocks.trueMs,
      // While the clocks jump, running work gives no sign of life either. What it repeats may come in the next step.
      absenceMs: this.clocks.trueMs - this.#stepTimesMs.slice(-2)[0]!,
      excused: this.#excused.get(part),
    };
  }

  async #verdictOn(part: Part, work: Work): Promise<Verdict | null> {
    const evidence = await this.evidenceOn(part, work);
    const verdict = judge(part.guarantee, evidence);
    if (verdict === null) this.#outputs.set(part, evidence.output);
    const move = this.#moves.get(part);
    if (move === undefined || verdict?.isFinal) return verdict;
    const reason = verdict && ((await work.repair?.(move)) ?? null);
    if (reason !== null) this.aloud.set(part.name, reason);
    if (reason !== null || verdict === null) this.#moves.delete(part);
    return verdict;
  }

  /** Starts an outside system, and returns its address. If the handler fails, its caller loses the connection. */
  async serve(handle: (request: IncomingMessage, response: ServerResponse) => Promise<unknown>): Promise<string> {
    const server = createServer((request, response) =>
      handle(request, response).catch((error) => response.destroy(error)),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    this.atEnd(() => server.close());
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Puts a machine that can vanish before an outside system. */
  async namedPeer(serverPort: number): Promise<{ readonly host: string; readonly port: number }> {
    const peer = await MovingPeer.start(serverPort);
    this.atEnd(() => peer[Symbol.dispose]());
    const host = `peer-${peer.port}.test`;
    this.peers.set(host, peer);
    this.publishAddresses();
    return { host, port: peer.port };
  }

  publishAddresses(): void {
    for (const [name, { address }] of this.peers) {
      writeFileSync(join(this.folder, `${name}.new`), address);
      renameSync(join(this.folder, `${name}.new`), join(this.folder, name));
    }
  }

  atEnd(ending: () => unknown): void {
    this.#endings.unshift(ending);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.machine[Symbol.asyncDispose]();
    for (const ending of this.#endings) await ending();
  }
}
