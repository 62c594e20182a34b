// All work with distant peers, by the parts of `costs`.
import { bucketWorks } from "./bucket/works.ts";
import { commandWorks } from "./commands/works.ts";
import { databaseWorks } from "./database/works.ts";

export const worksByPeer = { bucket: bucketWorks, commands: commandWorks, database: databaseWorks };
