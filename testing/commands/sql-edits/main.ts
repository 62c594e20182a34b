// npm run check -- sql-edits: edits and applies a project at random, and compares its tables with SQLite.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "sql-edits",
  `npm run check -- sql-edits    each seed edits a project's query, with records, added partitions and kills between`,
);
