// Runs a user's program beside this one, with the same output. It is stopped together with the processes that it has
// started, because a launcher such as `npm start` does not always pass a signal on.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, statSync } from "node:fs";
import { within } from "@blumfeld/core/base";
import { environmentWith, processRulesOf } from "../system/process-rules.ts";
import { launchOf } from "../system/program-rules.ts";
import type { ForegroundOptions } from "./foreground.ts";
import { systemTimers } from "./system-timers.ts";

export interface UserProgramOptions extends ForegroundOptions {
  readonly folder: string;
  readonly onOutput: (text: string) => void;
  readonly onError: (text: string) => void;
}

export class UserProgram {
  /** Resolves with the exit code, the signal, or the reason why the program could not start. */
  readonly ended: Promise<number | NodeJS.Signals | Error>;
  private readonly child: ChildProcess;
  private hasEnded = false;

  constructor({ args, command, environment, folder, onError, onOutput }: UserProgramOptions) {
    const launch = launchOf(command, args, {
      platform: process.platform,
      environment: environmentWith(process.env, environment),
      workingDirectory: folder,
      isFile: (path) => existsSync(path) && statSync(path).isFile(),
    });
    this.child = spawn(launch.file, launch.args, {
      ...launch.options,
      cwd: folder,
      detached: processRulesOf().canSendSignals,
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.child.stdout?.setEncoding("utf8").on("data", onOutput);
    this.child.stderr?.setEncoding("utf8").on("data", onError);
    // The pipes close only when the processes below a launcher have ended too.
    this.ended = once(this.child, "close")
      .then(
        ([code, signal]) => code ?? signal,
        (error: Error) => error,
      )
      .finally(() => {
        this.hasEnded = true;
      });
  }

  /** Sends SIGTERM, and kills what is left after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    this.signal("SIGTERM");
    await within(systemTimers, graceMs, this.ended);
    this.kill();
    await this.ended;
  }

  kill(): void {
    this.signal("SIGKILL");
    this.child.stdout?.destroy();
    this.child.stderr?.destroy();
  }

  private signal(signal: NodeJS.Signals): void {
    const { pid } = this.child;
    if (pid === undefined || this.hasEnded) return;
    try {
      if (processRulesOf().canSendSignals) process.kill(-pid, signal);
      else spawnSync("taskkill", ["/pid", String(pid), "/t", "/f"], { windowsHide: true });
    } catch (error) {
      // The group has just ended. macOS says EPERM while its last process is a zombie.
      if (!["ESRCH", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }
}
