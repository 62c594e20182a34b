// npm run check -- sql-tables: compares SQL's joins and aggregates with SQLite.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "sql-tables",
  `npm run check -- sql-tables    each seed sends random changing tables through a random query, and asks SQLite`,
);
