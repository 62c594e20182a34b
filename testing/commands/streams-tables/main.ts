// npm run check -- streams-tables: compares the joins and aggregates of Streams with a plain computation.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "streams-tables",
  `npm run check -- streams-tables    each seed sends random records through a random topology`,
);
