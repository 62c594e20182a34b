// npm run check -- streams-restarts: runs the golden cases of Streams on disk, with restarts and with the cache.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "streams-restarts",
  `npm run check -- streams-restarts    each seed takes one golden case, and consecutive seeds take all in turn`,
);
