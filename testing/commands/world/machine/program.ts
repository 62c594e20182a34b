// A process that a user runs beside `blum start`. Nothing restarts one that ends by itself.
import { readFileSync } from "node:fs";
import type { Service } from "../../compat/runner/process.ts";

const shownLogLength = 500;

export class Program {
  readonly #launch: () => Service;
  readonly #logFile: string;
  #service: Service;
  #isStopped = false;

  constructor(launch: () => Service, logFile: string) {
    this.#launch = launch;
    this.#logFile = logFile;
    this.#service = launch();
  }

  get pid(): number {
    return this.#service.pid;
  }

  get hasEnded(): boolean {
    return this.#service.exitCode() !== undefined;
  }

  get log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  async status(): Promise<unknown> {
    return {
      exitCode: this.#service.exitCode(),
      log: this.log.match(/^\w*Error.*/gm) ?? this.log.slice(-shownLogLength),
    };
  }

  start(): void {
    this.#service = this.#launch();
    this.#isStopped = false;
  }

  /** Resolves with the function that undoes it. */
  async stop(): Promise<() => void> {
    if (this.#isStopped) return () => {};
    this.#isStopped = true;
    const { code } = await this.#service.stop();
    if (code !== 0) throw new Error(`the program has ended with ${JSON.stringify(await this.status())}`);
    return () => this.start();
  }

  kill(): Promise<void> {
    this.#isStopped = true;
    return this.#service.kill();
  }
}
