// Deleted keys, aborted transactions and expiring records, which a replica that was absent must not bring back.
import type { Admin } from "@blumfeld/client";
import { AccountBook, accountsTopic } from "../../../../support/replicas/account-book.ts";
import { InvariantBroken } from "../../world.ts";
import type { FoundRecord, Load, SimClients } from "./load.ts";

export class Accounts implements Load {
  readonly topics = [];
  private readonly clients: SimClients;
  private readonly book: AccountBook;

  constructor(clients: SimClients) {
    this.clients = clients;
    this.book = new AccountBook((bound) => clients.world.below(bound));
  }

  get confirmedCount(): number {
    return this.book.confirmedCount;
  }

  prepare(admin: Admin): Promise<unknown> {
    return this.book.createTopics(admin);
  }

  start(): void {
    const { book, clients } = this;
    clients.run("accountant", (options, process) => book.storeAndDelete(options, (ms) => clients.sleep(process, ms)));
    clients.run("cashier", (options, process) => book.commitAndAbort(options, (ms) => clients.sleep(process, ms)));
  }

  finish(): void {
    this.book.isFinishing = true;
  }

  open(): null {
    return null;
  }

  async judge(readAll: (topic: string) => Promise<readonly FoundRecord[]>): Promise<void> {
    const wrongKeys = async () => this.book.wrongKeys(await readAll(accountsTopic));
    const first = await wrongKeys();
    // A reader misses a tombstone that compaction removes while it reads. A key that is really back stays so.
    const again = first.length === 0 ? [] : await wrongKeys();
    const wrong = first.find((text) => !text.includes("was deleted") || again.includes(text));
    if (wrong !== undefined) throw new InvariantBroken(wrong);
  }
}
