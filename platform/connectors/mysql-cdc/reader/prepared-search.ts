// Finds the rows of an XA transaction that was prepared before the position at which the connector began to read: before
// its snapshot, or before a restart. Reads the binlog's files again, from the present one backwards.
import { boundaryOf } from "../transactions/boundaries.ts";
import { CommittedEvents, type CommittedEventsOptions } from "../transactions/committed-events.ts";
import type { Transaction } from "../transactions/transaction.ts";
import type { ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import { pastEvents } from "./stream.ts";

export interface PreparedSearch extends Pick<CommittedEventsOptions, "isNeeded" | "memory"> {
  readonly xid: string;
  readonly hasQueries: boolean;
  /** Where the transaction's XA COMMIT begins. */
  readonly file: string;
  readonly position: number;
}

/**
 * Resolves with the transactions that are prepared and not ended at the search's position, as far as the files that had
 * to be read tell. The wanted one is missing if the server has removed its file.
 */
export async function searchPrepared(
  sessions: Sessions,
  facts: ServerFacts,
  { file, hasQueries, isNeeded, memory, position, xid }: PreparedSearch,
): Promise<Map<string, Transaction>> {
  const files = (await sessions.query("SHOW BINARY LOGS")).map(([name]) => name!);
  const found = new Map<string, Transaction>();
  /** The transactions that later files mention. Earlier files have nothing to add to them. */
  const settled = new Set<string>();
  for (let index = files.indexOf(file); index >= 0 && !settled.has(xid); index--) {
    const events = new CommittedEvents({ isNeeded, memory, sink: () => null, findPrepared: async () => new Map() });
    const mentioned: string[] = [];
    const start = { file: files[index]!, position: 4, gtids: null, eventsDone: 0, rowsDone: 0 };
    try {
      let lastEnd = 0;
      for await (const outer of pastEvents(sessions, facts, start, hasQueries)) {
        if (outer.body.kind === "rotate" && outer.body.file !== start.file) break;
        // Events have only the lowest 32 bits of their position.
        if (outer.header.endPosition !== 0) lastEnd += (outer.header.endPosition - lastEnd) >>> 0;
        if (start.file === file && lastEnd > position) break;
        for (const event of outer.body.kind === "transaction" ? outer.body.events : [outer]) {
          const boundary = boundaryOf(event.body);
          const isEnd = boundary?.kind === "xaCommit" || boundary?.kind === "xaRollback";
          if (isEnd && !events.prepared.has(boundary.xid)) mentioned.push(boundary.xid);
          await events.add(event, 0, 0);
        }
      }
      for (const [name, transaction] of events.prepared) {
        if (settled.has(name)) continue;
        found.set(name, transaction);
        events.prepared.delete(name);
      }
      for (const name of [...mentioned, ...found.keys()]) settled.add(name);
    } catch (error) {
      for (const transaction of found.values()) await transaction.close();
      throw error;
    } finally {
      await events.close();
    }
  }
  return found;
}
