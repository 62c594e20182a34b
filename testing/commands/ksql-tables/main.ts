// npm run check -- ksql-tables: compares random ksqlDB statements with SQLite.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "ksql-tables",
  `npm run check -- ksql-tables    each seed sends random records through a random statement, and asks SQLite`,
);
