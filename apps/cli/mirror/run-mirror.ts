// Runs a mirror between clusters until a signal stops it.

import { version } from "@blumfeld/core/base";
import { createProcessLogger } from "@blumfeld/host/logging";
import { colors } from "@blumfeld/terminal/colors";
import type { CliIo } from "@blumfeld/terminal/io";
import { runUntilStopped } from "../services/run-until-stopped.ts";

export interface MirrorRun {
  /** The settings of an mm2.properties. */
  readonly properties: ReadonlyMap<string, string>;
  /** Starts only the flows to these clusters. A flow copies topics from one cluster to another. Null: starts all flows that `properties` describe. */
  readonly targets: readonly string[] | null;
  readonly json: boolean;
  readonly logLevel: "debug" | "info" | "warn" | "error" | "silent";
}

export async function runMirror(io: CliIo, { json, logLevel, properties, targets }: MirrorRun): Promise<void> {
  const { planMirror, startMirror } = await import("@blumfeld/connectors/mirror");
  const logger = createProcessLogger({ level: logLevel, isTerminal: io.isTerminal });
  const { flows, warnings } = planMirror(properties, targets);
  for (const warning of warnings) logger.warn({}, warning);
  await runUntilStopped(io, {
    start: (onFailure) => startMirror({ flows, logger, onFailure }),
    ready(mirror, readyMs) {
      if (json) return io.out(`${JSON.stringify({ ready: true, flows: mirror.flows, readyMs, version })}\n`);
      for (const { source, target, url } of mirror.flows)
        io.out(`${colors.bold(`${source} → ${target}`)}  its connectors: ${colors.green(url)}\n`);
      io.out(`Mirror ${version} ready in ${readyMs} ms\n`);
    },
  });
}
