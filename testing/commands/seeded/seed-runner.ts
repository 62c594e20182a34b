// A child process that runs seeds of one check. A crash or a hang of the process is a failure of the seed that it ran.
import { type ChildProcess, fork } from "node:child_process";
import { eagerEnvironment } from "../../support/eager-housekeeping.ts";
import type { SeedRequest, SeedResponse } from "./seeds-process.ts";

const errorsLengthMax = 4000;

export class SeedRunner {
  readonly #program: string;
  readonly #args: readonly string[];
  readonly #seedMsMax: number;
  #child: ChildProcess | null = null;
  #errors = "";

  /** `program` is seeds-process.ts or its bundle, and `args` are a module's file and the name of its export. */
  constructor(program: string, args: readonly string[], seedMsMax: number) {
    this.#program = program;
    this.#args = args;
    this.#seedMsMax = seedMsMax;
  }

  run(request: SeedRequest): Promise<SeedResponse> {
    this.#child ??= this.#start();
    const child = this.#child;
    return new Promise((resolve) => {
      const finish = (response: SeedResponse): void => {
        clearTimeout(timer);
        child.off("message", finish);
        child.off("close", onClose);
        // A failed seed may have left timers or changed modules behind, which would fail the next one.
        if (response.failure !== null) this.close();
        resolve(response);
      };
      const onClose = (code: number | null, signal: string | null): void =>
        finish({
          failure: `the process ended with ${signal ?? `exit code ${code}`}`,
          trace: this.#errors,
          branches: [],
        });
      const timer = setTimeout(
        () => finish({ failure: `no end after ${this.#seedMsMax / 1000} s`, branches: [] }),
        this.#seedMsMax,
      );
      child.on("message", finish);
      child.on("close", onClose);
      // If the process has ended, `onClose` says so.
      child.send(request, () => {});
    });
  }

  close(): void {
    // With SIGTERM it would not end in an endless loop. It has no children then: a check ends them before it responds.
    this.#child?.kill("SIGKILL");
    this.#child = null;
  }

  #start(): ChildProcess {
    const env = { ...eagerEnvironment, ...process.env };
    const child = fork(this.#program, this.#args, { env, execArgv: [], stdio: ["ignore", "inherit", "pipe", "ipc"] });
    this.#errors = "";
    child.stderr!.setEncoding("utf8").on("data", (text: string) => {
      this.#errors = (this.#errors + text).slice(-errorsLengthMax);
    });
    return child;
  }
}
