// The families of events. An event that is added here meets every part.

import { disasterEvents } from "../disasters/all-disasters.ts";
import { commitEvents } from "./commits.ts";
import { diskEvents } from "./disks.ts";
import type { WorldEvent } from "./event.ts";
import { loadEvents } from "./loads.ts";
import { loginEvents } from "./logins.ts";
import { networkEvents } from "./network.ts";
import { processEvents } from "./processes.ts";
import { timeEvents } from "./time.ts";
import { topicEvents } from "./topics.ts";

export const allEvents: readonly WorldEvent[] = [
  ...timeEvents,
  ...processEvents,
  ...commitEvents,
  ...topicEvents,
  ...diskEvents,
  ...loadEvents,
  ...loginEvents,
  ...networkEvents,
  ...disasterEvents,
];
