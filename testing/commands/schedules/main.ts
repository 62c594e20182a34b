// npm run check -- schedules: runs random sequences of steps and faults against the coordinators.
import { runSeededCommand } from "../seeded/command.ts";

await runSeededCommand(
  "schedules",
  `npm run check -- schedules    each seed runs one schedule of every kind of group, share group and transaction`,
);
