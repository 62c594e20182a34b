// What the statements of either dialect return, while they run.
import type { QueryPage } from "../../contract/index.ts";

export type ResultPart = Partial<Omit<QueryPage, "id">>;

export interface Results {
  /** Rejects with a ConsoleError if a statement is refused or fails. */
  readonly parts: AsyncIterator<ResultPart>;
  /** Ends the query on its server. Never rejects. */
  close(): Promise<void>;
}
