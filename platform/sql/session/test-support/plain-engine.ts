// The engine that most tests need: it has the machine's clock and disk, no directory and no connectors of Connect.
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { SqlEngine } from "../index.ts";

export function plainEngine(more: Partial<ConstructorParameters<typeof SqlEngine>[0]> = {}): SqlEngine {
  return new SqlEngine({
    ofConnect: [],
    directory: null,
    disk: new FileDisk(),
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: silentLogger,
    print() {},
    ...more,
  });
}
