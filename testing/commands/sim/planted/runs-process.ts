// One process of `npm run check -- sim planted`. It gets its share of the bugs as an argument, and sends reports.
import { runShare, type Share } from "./runs.ts";

const share = JSON.parse(process.argv[2]!) as Share;
await runShare(share, (report) => void process.send!(report));
process.disconnect();
