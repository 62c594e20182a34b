// Runs a service or a mirror until a signal stops the command, then closes it.
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { onStopRequest } from "../base/stop-request.ts";

export interface UntilStopped<Running> {
  /** Starts the service or mirror. `fail` ends the command with the given error, `end` without one. */
  start(fail: (error: unknown) => void, end: () => void): Promise<Running>;
  /** How long closing may take until the command ends without it. Default: no limit. */
  closeMsMax?(running: Running): number;
  /** Called when the service or mirror has started. `readyMs`: the milliseconds since this process started. */
  ready(running: Running, readyMs: number): void;
}

export async function runUntilStopped<Running extends { close(): Promise<void> }>(
  io: CliIo,
  { closeMsMax, ready, start }: UntilStopped<Running>,
): Promise<void> {
  let fail: ((error: unknown) => void) | null = null;
  let end: (() => void) | null = null;
  const ended = new Promise<void>((resolve, reject) => {
    fail = reject;
    end = resolve;
    onStopRequest(io, (count) => (count > 1 ? io.exit(exitCode.interrupted) : resolve()));
  });
  // If a signal arrives during the start, end at once: nothing has been served yet, so there is nothing to wait for.
  const running = await Promise.race([
    start(
      (error) => fail?.(error),
      () => end?.(),
    ),
    ended.then(() => null),
  ]);
  if (running === null) return;
  ready(running, Math.round(performance.now()));
  try {
    await ended;
  } finally {
    const waitMs = Math.min(closeMsMax?.(running) ?? Number.POSITIVE_INFINITY, 0x7fff_ffff);
    const deadline = setTimeout(() => {
      io.error(`blum: the stop is not complete after ${waitMs} ms, so the process ends as after a crash\n`);
      io.exit(exitCode.failed);
    }, waitMs).unref();
    await running.close().finally(() => clearTimeout(deadline));
  }
}
