// npm run check -- sql-restarts: restarts SQL queries between any two records.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "sql-restarts",
  `npm run check -- sql-restarts    each seed restarts a random query and one of the golden cases at every record`,
);
