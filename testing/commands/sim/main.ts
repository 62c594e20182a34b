// npm run check -- sim: runs the simulations, or tests them with planted bugs. See docs/internals/design/simulation.md.
import { runSeededCommand } from "../seeded/command.ts";
import { runPlantedCommand } from "./planted/command.ts";

const usage = `npm run check -- sim            all simulations
npm run check -- sim NAME       one of quorum, cluster, damage, bucket, lake, standby, client, queue, connect
npm run check -- sim planted    the bugs that the simulations must find; it has its own --help`;

if (process.argv[2] === "planted") await runPlantedCommand();
else await runSeededCommand("sim", usage);
