// npm run check -- sql-files: reads CSV and JSON Lines files as people save them.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "sql-files",
  `npm run check -- sql-files    each seed saves random rows with some encoding, line end and quoting, and reads them`,
);
