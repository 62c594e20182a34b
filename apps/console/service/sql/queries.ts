// The SQL queries whose results are shown on pages. A query is ended when its page has stopped it, or has not asked for rows for a while, for example because
// its tab was closed.
import { type Clock, type Random, type TimerHandle, type Timers, timedOut, within } from "@blumfeld/core/base";
import type { GatewayClient, GatewayPage } from "@blumfeld/sql/client";
import type { QueryChange, QueryPage, QueryRequest } from "../../contract/index.ts";
import { badRequest, ConsoleError } from "../base/console-error.ts";
import type { Asked } from "../requests/router.ts";
import { asRefusal, gatewayOf, openSession, runWhole } from "./gateway.ts";
import { readStatements } from "./statements.ts";

interface OpenQuery {
  readonly session: string;
  readonly client: GatewayClient;
  readonly pages: AsyncGenerator<GatewayPage>;
  /** The request to the gateway for the next page of the result. Null if no such request was sent, or if its answer was used already. */
  next: Promise<IteratorResult<GatewayPage>> | null;
  columns: QueryPage["columns"];
  /** Ends the query if the browser's page does not ask for more rows in time. */
  timer: TimerHandle;
}

const answerMs = 1_000;
const changesMax = 1_000;
const idleMsMax = 15_000;
const queriesMax = 20;

const kinds: Readonly<Record<string, QueryChange["kind"]>> = {
  INSERT: "+I",
  UPDATE_BEFORE: "-U",
  UPDATE_AFTER: "+U",
  DELETE: "-D",
};

export class Queries {
  readonly #ports: { readonly clock: Clock; readonly random: Random; readonly timers: Timers };
  readonly #open = new Map<string, OpenQuery>();

  constructor(ports: { readonly clock: Clock; readonly random: Random; readonly timers: Timers }) {
    this.#ports = ports;
  }

  async answer(asked: Asked): Promise<QueryPage> {
    const request = (asked.body ?? {}) as QueryRequest;
    if ("id" in request) {
      const query = this.#open.get(request.id);
      if (query === undefined || query.session !== asked.session)
        throw new ConsoleError("NOT_FOUND", "this query has ended", "run it again");
      if (request.isStopped !== true) return await this.#read(request.id, query);
      await this.#end(request.id);
      return { id: null, columns: query.columns, changes: [] };
    }
    if (typeof request.statements !== "string") throw badRequest("the request has no statements");
    return await this.#start(asked, request.statements, request.mode === "live");
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#open.keys()].map((id) => this.#end(id)));
  }

  async #start(asked: Asked, script: string, isLive: boolean): Promise<QueryPage> {
    if (this.#open.size >= queriesMax)
      throw new ConsoleError("LIMIT", `the console runs ${queriesMax} queries at a time`, "stop one of them");
    const statements = readStatements(script, asked.isReadOnly);
    const client = await openSession(gatewayOf(asked), {
      "execution.runtime-mode": isLive ? "streaming" : "batch",
    });
    try {
      for (const statement of statements.slice(0, -1)) await runWhole(client, statement);
    } catch (error) {
      await client.close().catch(() => {});
      throw error;
    }
    const id = Buffer.from(this.#ports.random.bytes(16)).toString("base64url");
    const query: OpenQuery = {
      session: asked.session,
      client,
      pages: client.run(statements.at(-1)!),
      next: null,
      columns: [],
      timer: this.#endsLater(id),
    };
    this.#open.set(id, query);
    return await this.#read(id, query);
  }

  /** Collects rows of the result for a second at most. Returns earlier if there are some and the gateway has no others ready. */
  async #read(id: string, query: OpenQuery): Promise<QueryPage> {
    const { clock, timers } = this.#ports;
    query.timer.cancel();
    const changes: QueryChange[] = [];
    const endsMs = clock.monotonicMs() + answerMs;
    try {
      while (changes.length < changesMax) {
        query.next ??= query.pages.next();
        const leftMs = changes.length > 0 ? 0 : Math.max(0, endsMs - clock.monotonicMs());
        const next = await within(timers, leftMs, query.next);
        if (next === timedOut) break;
        query.next = null;
        if (next.done === true) {
          await this.#end(id);
          return { id: null, columns: query.columns, changes };
        }
        query.columns = next.value.columns.map(({ logicalType, name }) => ({ name, type: logicalType.type }));
        for (const { fields, kind } of next.value.rows) changes.push({ kind: kinds[kind] ?? "+I", cells: fields });
      }
    } catch (error) {
      await this.#end(id);
      return await asRefusal(() => Promise.reject(error));
    }
    query.timer = this.#endsLater(id);
    return { id, columns: query.columns, changes };
  }

  #endsLater(id: string): TimerHandle {
    return this.#ports.timers.after(idleMsMax, () => void this.#end(id));
  }

  /** Closes the query's session. With that, the gateway ends the query's job. */
  async #end(id: string): Promise<void> {
    const query = this.#open.get(id);
    if (query === undefined) return;
    this.#open.delete(id);
    query.timer.cancel();
    query.next?.catch(() => {});
    // If the gateway does not answer, it closes the session itself after a while.
    await query.client.close().catch(() => {});
  }
}
