// Runs the flows of a mirror in one process, as MirrorMaker 2's dedicated mode does. A flow copies from one cluster, its source, to another, its target. Each
// flow has a Connect worker of its own, which belongs to the target and stores its connectors, offsets and states there. Several processes with the same
// properties share the work.

import { isDeepStrictEqual } from "node:util";
import { startConnect } from "@blumfeld/connect";
import { ConnectCallError, ConnectClient, pathOf } from "@blumfeld/connect/client";
import { type Logger, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { mirrorCheckpoint, mirrorHeartbeat, mirrorSource } from "../index.ts";
import type { MirrorFlow } from "./flows.ts";

export interface MirrorOptions {
  readonly flows: readonly MirrorFlow[];
  readonly logger: Logger;
  /** Called if the worker of one flow stops by itself. (A flow copies from one cluster to another.) The other flows still run. */
  readonly onFailure: (error: unknown) => void;
}

export interface RunningMirror extends AsyncDisposable {
  /** The flows of the mirror. Each copies from the cluster `source` to the cluster `target`. `url` is the address of the REST API of its workers. */
  readonly flows: readonly { readonly source: string; readonly target: string; readonly url: string }[];
  /** Resolves when all flows have stored their offsets and stopped. */
  close(): Promise<void>;
}

/** How long the workers of a flow may take to divide the connectors and tasks among themselves. Meanwhile they accept no configurations. */
const acceptMsMax = 120_000;
const retryMs = 250;

/**
 * Starts all flows. Each flow copies from one cluster to another. Resolves when the connectors of all flows are configured. Rejects if one of the flows cannot
 * start.
 */
export async function startMirror({ flows, logger, onFailure }: MirrorOptions): Promise<RunningMirror> {
  const workers: Awaited<ReturnType<typeof startConnect>>[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(workers.splice(0).map((worker) => worker.close()));
  };
  const stopped = new AbortController();
  const start = async (flow: MirrorFlow, index: number) => {
    const { source, target } = flow;
    const listeners = flow.worker.listeners === undefined ? null : listenersOf(flow.worker.listeners, index);
    const worker = await startConnect({
      plugins: [mirrorSource, mirrorCheckpoint, mirrorHeartbeat],
      properties: { ...flow.worker, ...(listeners === null ? {} : { listeners }) },
      // Unless the properties say otherwise, the REST API can only be reached from this machine.
      ...(listeners === null ? { host: "127.0.0.1", port: 0 } : {}),
      logger: logger.child({ flow: `${source}->${target}` }),
      onFailure,
    });
    workers.push(worker);
    // Another flow (the copying from one cluster to another) may have failed while this one was starting. Then all flows are closed, this one too.
    if (stopped.signal.aborted) await close();
    await configure(new ConnectClient({ url: worker.url }), flow, stopped.signal);
    return { source, target, url: worker.url };
  };
  try {
    const started = await Promise.all(flows.map(start));
    return { flows: started, close, [Symbol.asyncDispose]: close };
  } catch (error) {
    stopped.abort();
    await close();
    throw error;
  }
}

/**
 * Gives each flow (the mirroring from one cluster to another) a port of its own. The first flow gets the port in the setting, the second flow the next higher
 * port, and so on. Port 0 stays 0.
 */
function listenersOf(listeners: string, index: number): string {
  return listeners.replaceAll(/:(\d+)(?=\s*(,|$))/g, (_, port) => `:${port === "0" ? 0 : Number(port) + index}`);
}

/**
 * Sends the connectors' configurations to the Connect worker. A configuration that the worker has already is not sent again, because that would restart the
 * connector.
 */
async function configure(client: ConnectClient, { connectors }: MirrorFlow, signal: AbortSignal): Promise<void> {
  for (const [name, config] of Object.entries(connectors)) {
    const path = `${pathOf(name)}/config`;
    await whenReady(signal, async () => {
      if (!isDeepStrictEqual(await storedConfig(client, path), { ...config })) await client.call("PUT", path, config);
    });
  }
}

async function storedConfig(client: ConnectClient, path: string): Promise<unknown> {
  try {
    return await client.call("GET", path);
  } catch (error) {
    if (error instanceof ConnectCallError && error.status === 404) return null;
    throw error;
  }
}

/** Repeats the call while the Connect workers are rebalancing (status 409) or their leader cannot be reached yet (500 and higher). */
async function whenReady(signal: AbortSignal, call: () => Promise<void>): Promise<void> {
  for (const untilMs = performance.now() + acceptMsMax; !signal.aborted; await sleep(systemTimers, retryMs, signal)) {
    try {
      return await call();
    } catch (error) {
      const isForNow = error instanceof ConnectCallError && (error.status === 409 || error.status >= 500);
      if (!isForNow || performance.now() > untilMs) throw error;
    }
  }
}
