// An application in Java that moves from cluster to cluster with only a new address. A producer writes numbers, and the
// members of a group copy them to a second topic in transactions that also commit the group's offsets.
import { expect, onTestFinished } from "vitest";
import { sessionMs } from "../members/cluster.ts";
import { Driver, type Ends, reached } from "../members/driver.ts";
import { notExactlyOnce } from "../members/judge.ts";
import { Member, type MemberEvent } from "../members/member.ts";
import type { Program } from "../runner/client.ts";
import { javaProgram } from "../runner/java.ts";
import { patiently } from "./processes.ts";

export const input = "orders";
export const output = "invoices";
const group = "billing";
const partitionCount = 4;
const recordsPerSecond = 400;

const sumOf = (ends: Ends): number => Object.values(ends).reduce((sum, end) => sum + end, 0);

export class JavaShop {
  readonly driver: Driver;
  readonly #java: Program;
  readonly #bootstrap: string;
  readonly #events: MemberEvent[] = [];
  readonly #members = new Map<number, Member>();
  #startCount = 0;

  private constructor(java: Program, bootstrap: string) {
    this.#java = java;
    this.#bootstrap = bootstrap;
    this.driver = new Driver(java, bootstrap);
  }

  static async at(bootstrap: string): Promise<JavaShop> {
    const shop = new JavaShop(await javaProgram(["members", "java"], "MemberMain"), bootstrap);
    onTestFinished(() => shop.kill());
    await shop.driver.ready();
    return shop;
  }

  async createTopics(): Promise<void> {
    for (const topic of [input, output]) await this.driver.create(topic, partitionCount);
  }

  /** Starts the producer, which continues the numbers that the cluster has, and two members. */
  async start(): Promise<void> {
    const writtenCount = sumOf(await this.driver.ends(input, "read_uncommitted"));
    await this.driver.write(input, partitionCount, recordsPerSecond, false, writtenCount);
    await Promise.all([this.#startMember(1), this.#startMember(2)]);
  }

  /** A killed member most likely leaves a transaction open, which its successor aborts. */
  async replaceMember(): Promise<void> {
    await this.#members.get(1)?.kill();
    await this.#startMember(1);
  }

  /** The members stop first, so that the group has unread records. Returns the ends of the input. */
  async stop(): Promise<Ends> {
    await Promise.all([...this.#members.values()].map((member) => member.leave()));
    const committedCount = sumOf(await this.driver.committed(group, input));
    await expect
      .poll(async () => sumOf(await this.driver.ends(input, "read_uncommitted")), patiently)
      .toBeGreaterThan(committedCount + 100);
    return this.driver.stopWriting(input);
  }

  /** Lets the members finish. Every number must be in both topics once, and in order. */
  async judge(): Promise<void> {
    const ends = await this.driver.stopWriting(input);
    await expect.poll(async () => reached(await this.driver.committed(group, input), ends), patiently).toBe(true);
    expect(notExactlyOnce(await this.driver.read(input), ends)).toEqual([]);
    await expect.poll(async () => notExactlyOnce(await this.driver.read(output), ends), patiently).toEqual([]);
  }

  async kill(): Promise<void> {
    await Promise.all([this.driver.close(), ...[...this.#members.values()].map((member) => member.kill())]);
  }

  /** Resolves when the member has committed some transactions. */
  async #startMember(slot: number): Promise<void> {
    const options = {
      bootstrap: this.#bootstrap,
      topic: input,
      output,
      "group.id": group,
      "transactional.id": `${group}-${slot}`,
      "session.timeout.ms": sessionMs,
      "heartbeat.interval.ms": 500,
      "max.poll.records": 50,
    };
    const name = `member ${++this.#startCount}`;
    const args = ["copy", ...Object.entries(options).map(([key, value]) => `${key}=${value}`)];
    const member = new Member(name, this.#java, args, this.#events);
    this.#members.set(slot, member);
    const events = (): MemberEvent[] => this.#events.filter((event) => event.member === name);
    const hasWorked = (): boolean => events().filter(({ event }) => event === "copied").length >= 10;
    await expect.poll(() => hasWorked() || !member.isLive, patiently).toBe(true);
    expect(member.isLive, JSON.stringify(events().slice(-3)) + member.errors).toBe(true);
  }
}
