// One world: a machine with its users, the work that runs on it, and the orders that were acknowledged.
import { once } from "node:events";
import { mkdtempSync, realpathSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { judge, type Order, type Verdict } from "./judge.ts";
import { Clocks, hourMs } from "./machine/clocks.ts";
import { Machine } from "./machine/machine.ts";
import { Users } from "./machine/users.ts";
import { ordersTopic, type Part, type Row, type Work } from "./parts/part.ts";
import { poll } from "./waiting.ts";

const batchSize = 6;
const customerCount = 5;
const rowGapMs = 1000;
const statusLengthMax = 700;

export class World implements AsyncDisposable {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-world-")));
  readonly clocks = new Clocks(this.folder);
  readonly machine: Machine;
  readonly users: Users;
  /** What is wrong, by the name of the part. A part with a fault is left alone. */
  readonly faults = new Map<string, string>();
  /** The parts to which an event has given cause for a notice. */
  readonly noticeCauses = new Set<string>();
  /** Where each order lies in `ordersTopic`. */
  readonly positions: { readonly step: number; readonly partition: number; readonly offset: number }[] = [];
  /** The parts that are not running, each with the true time since when. */
  readonly held = new Map<Part, number>();
  partitionCount = 2;
  step = 0;
  readonly #works = new Map<Part, Work>();
  readonly #orders: Order[] = [];
  readonly #outputs = new Map<Part, readonly number[]>();
  readonly #endings: (() => unknown)[] = [];
  #rowMs = 0;

  constructor(build: string) {
    this.machine = new Machine(build, this.folder);
    this.users = new Users(this.machine);
  }

  async start(parts: readonly Part[]): Promise<void> {
    await this.machine.start();
    await this.users.replaceMemberPassword();
    await this.users.createTopic(ordersTopic, this.partitionCount);
    await Promise.all(
      parts.map((part) => this.attempt(part.name, async () => this.#works.set(part, await part.start(this)))),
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
    this.#orders.push(...ids.map((id) => ({ id, step: this.step, placedMs })));
  }

  async send(rows: readonly Row[]): Promise<void> {
    await using producer = this.users.producer();
    await this.forEachWork(async (work) => work.accept?.(rows, producer));
    const records = this.recordsOf(ordersTopic, rows);
    const sent = await producer.send(
      records.map((record, index) => ({ ...record, partition: rows[index]!.id % this.partitionCount })),
    );
    this.positions.push(...sent.map(({ offset, partition }) => ({ step: this.step, partition, offset })));
  }

  async sendRaw(value: string): Promise<void> {
    await using producer = this.users.producer();
    await producer.send({ topic: ordersTopic, partition: 0, timestamp: this.clocks.wallMs, value });
  }

  /** Waits until the output of each running part is right, and notes a fault if it does not become so. */
  judgeOutputs(absences: ReadonlyMap<Part, number> = new Map()): Promise<void> {
    return this.forEachWork(async (work, part) => {
      if (this.held.has(part)) return;
      const look = () =>
        this.#verdictOn(part, work, absences.get(part) ?? 0).catch(
          (error): Verdict => ({ text: `the output cannot be read: ${error}`, isFinal: false }),
        );
      const verdict = await poll(look, (found) => found === null || found.isFinal);
      if (verdict === null) return;
      const status = (await work.status?.().catch(String)) ?? "none";
      const text = typeof status === "string" ? status : JSON.stringify(status);
      throw new Error(`${verdict.text}; its status: ${text.slice(0, statusLengthMax)}`);
    });
  }

  async #verdictOn(part: Part, work: Work, absenceMs: number): Promise<Verdict | null> {
    const output = await work.output();
    const outputBefore = this.#outputs.get(part) ?? [];
    const evidence = {
      orders: this.#orders,
      output,
      outputBefore,
      step: this.step,
      nowMs: this.clocks.trueMs,
      absenceMs,
    };
    const verdict = judge(part.guarantee, evidence);
    if (verdict === null) this.#outputs.set(part, output);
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

  atEnd(ending: () => unknown): void {
    this.#endings.unshift(ending);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.machine.kill();
    for (const ending of this.#endings) await ending();
  }
}
