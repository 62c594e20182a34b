// Stands in for the processes that a command starts, so that a test decides what they print and when they end.
import { ChildProcess } from "node:child_process";
import { PassThrough } from "node:stream";
import { onTestFinished, vi } from "vitest";

interface SpawnOptions {
  readonly args: string[];
  readonly envPairs: string[];
}

export type FakeChild = ChildProcess & SpawnOptions & Record<"stdin" | "stdout" | "stderr", PassThrough>;

/** Returns the list that gets each child until the test ends. A child ends as soon as it is asked to. */
export function fakeChildren(): FakeChild[] {
  const children: FakeChild[] = [];
  function spawn(this: ChildProcess, { args, envPairs }: SpawnOptions): void {
    const kill = (signal: string): void => void setImmediate(() => this.emit("exit", null, signal));
    // On Windows, the request to stop is a line of input.
    const stdin = new PassThrough().on("data", () => kill("SIGTERM"));
    const streams = { stdin, stdout: new PassThrough(), stderr: new PassThrough() };
    children.push(Object.assign(this, { args, envPairs, kill, ...streams }));
  }
  const prototype = ChildProcess.prototype as unknown as { spawn: typeof spawn };
  const spawning = vi.spyOn(prototype, "spawn").mockImplementation(spawn);
  const { execPath } = process;
  // Faulty code that mixes up two paths must not delete Node.js.
  process.execPath = "fake-node";
  onTestFinished(() => {
    process.execPath = execPath;
    spawning.mockRestore();
  });
  return children;
}
