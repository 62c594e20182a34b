// Reads the rows of a query one by one. While the receiver of the rows is busy, the socket is paused, so that a table of any size takes little memory.
import type { Connection } from "pg";
import type { Session } from "../base/database.ts";
import type { RawConnection } from "../replication/replication-stream.ts";

export interface RowReading {
  readonly sql: string;
  /** Called with the names of the result's columns, before the first row. */
  readonly onColumns?: (names: readonly string[]) => void;
  /** Called for each row with its values as texts, and their total length in bytes. If it returns a promise, the next row waits for that. */
  readonly onRow: (row: readonly (string | null)[], bytes: number) => Promise<void> | null;
  /** Aborts the query. The connection cannot be used afterwards. */
  readonly signal: AbortSignal;
}

export function readRows(session: Session, { onColumns, onRow, signal, sql }: RowReading): Promise<void> {
  return session.alone(
    () =>
      new Promise<void>((resolve, reject) => {
        const { stream } = (session.client as unknown as { readonly connection: RawConnection }).connection;
        let failure: unknown = null;
        let isPaused = false;
        const abort = (): void => void stream.destroy(new Error("Connection terminated: the task has to end"));
        const fail = (error: unknown): void => {
          failure ??= error;
          stream.destroy(error as Error);
        };
        const end = (error: unknown): void => {
          signal.removeEventListener("abort", abort);
          if ((failure ?? error) === null) resolve();
          else reject(failure ?? error);
        };
        if (signal.aborted) return end(new Error("Connection terminated: the task has to end"));
        signal.addEventListener("abort", abort, { once: true });
        const take = (fields: readonly (string | null)[], bytes: number): void => {
          if (failure !== null) return;
          let room: Promise<void> | null;
          try {
            room = onRow(fields, bytes);
          } catch (error) {
            return fail(error);
          }
          if (room === null || isPaused) return;
          isPaused = true;
          stream.pause();
          room.then(() => {
            isPaused = false;
            stream.resume();
          }, fail);
        };
        session.client.query({
          submit: (connection: Connection) => void (connection as RawConnection).query(sql),
          handleRowDescription: ({ fields }: { readonly fields: readonly { readonly name: string }[] }) => {
            try {
              onColumns?.(fields.map(({ name }) => name));
            } catch (error) {
              fail(error);
            }
          },
          handleDataRow: ({
            fields,
            length,
          }: {
            readonly fields: readonly (string | null)[];
            readonly length: number;
          }) => take(fields, length),
          handleCommandComplete: () => {},
          handleError: end,
          handleReadyForQuery: () => end(null),
          // biome-ignore lint/suspicious/noExplicitAny: the driver's types do not have such queries.
        } as any);
      }),
  );
}
