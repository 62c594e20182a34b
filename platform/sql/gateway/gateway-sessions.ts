// The sessions of the SQL gateway with their operations. An operation is a statement that a client has submitted: it may still run, have failed, or have rows
// to fetch.
import { randomUUID } from "node:crypto";
import type { Logger } from "@blumfeld/core/base";
import type { ServiceContext, User } from "@blumfeld/service";
import { SqlError } from "../errors.ts";
import type { Execution, StatementRunner } from "../session/execution.ts";
import { failed, refused } from "./gateway-error.ts";
import { ResultPages } from "./result-pages.ts";

const sessionCountMax = 1_000;
const operationCountMax = 1_000;

export type OperationStatus = "RUNNING" | "FINISHED" | "CANCELED" | "ERROR";

export interface Operation {
  readonly started: Promise<Execution>;
  status: OperationStatus;
  pages: ResultPages | null;
}

export interface GatewaySession {
  readonly runner: StatementRunner;
  /** The user of the latest request. All requests have users of one name. */
  user: User;
  readonly endWatch: () => void;
  readonly operations: Map<string, Operation>;
  lastUsedMs: number;
  /** Resolves when the statement submitted last has started or was refused. The next one waits for this. */
  previous: Promise<unknown>;
}

export interface GatewaySessionsOptions {
  /** Creates the runner for the statements of a new session. `user` returns the user of its latest request. */
  readonly openRunner: (settings: ReadonlyMap<string, string>, user: () => User) => StatementRunner;
  readonly rights: Pick<ServiceContext["rights"], "refusal" | "watch">;
  readonly logger: Logger;
  readonly now: () => number;
  /** After how many ms without a request a session is closed. */
  readonly idleMsMax: number;
}

export class GatewaySessions {
  readonly #options: GatewaySessionsOptions;
  readonly #sessions = new Map<string, GatewaySession>();

  constructor(options: GatewaySessionsOptions) {
    this.#options = options;
  }

  open(properties: ReadonlyMap<string, string>, user: User): string {
    if (this.#sessions.size === sessionCountMax) {
      throw failed(
        "Failed to openSession.",
        new SqlError("run", `There are ${sessionCountMax} sessions. Close some that are not used.`),
      );
    }
    const handle = randomUUID();
    const { logger, openRunner, rights } = this.#options;
    const runner = openRunner(properties, () => this.#sessions.get(handle)?.user ?? user);
    const ended = ({ message }: Error): void => {
      logger.warn({ user: user.name, error: message }, "a SQL session ends, because its user cannot log in any more");
      this.close(handle).catch((err: unknown) => logger.warn({ err }, "a SQL session could not be closed"));
    };
    this.#sessions.set(handle, {
      runner,
      user,
      // Only SCRAM users can be deleted. A bearer token that expires must not end the session: its client gets a new one.
      endWatch: user.isScramUser === true ? rights.watch(user, ended) : () => {},
      operations: new Map(),
      lastUsedMs: this.#options.now(),
      previous: Promise.resolve(),
    });
    return handle;
  }

  /** @throws HttpError 403 if the session is another user's. It acts as that user, so this holds for administrators too. */
  find(handle: string, user: User): GatewaySession | null {
    const session = this.#sessions.get(handle);
    if (session === undefined) return null;
    if (session.user.name !== user.name) {
      const access = { operation: "read", type: "session", name: handle };
      throw this.#options.rights.refusal(user, access, "it belongs to another user, so open one of your own");
    }
    session.user = user;
    session.lastUsedMs = this.#options.now();
    return session;
  }

  /** Finds the session with this handle. @throws GatewayError if there is none. `what` says in the error which task has failed. */
  get(handle: string, user: User, what: string): GatewaySession {
    const session = this.find(handle, user);
    if (session === null) throw failed(what, new SqlError("run", `Session '${handle}' does not exist.`));
    return session;
  }

  async close(handle: string): Promise<void> {
    const session = this.#sessions.get(handle);
    if (session === undefined) throw refused("Failed to closeSession.", `Session '${handle}' does not exist.`);
    this.#sessions.delete(handle);
    session.endWatch();
    await session.runner.close();
  }

  /** Closes the sessions that had no request for `idleMsMax`. */
  async closeIdle(): Promise<void> {
    const oldest = this.#options.now() - this.#options.idleMsMax;
    const idle = [...this.#sessions].filter(([, { lastUsedMs }]) => lastUsedMs < oldest);
    await Promise.all(idle.map(([handle]) => this.close(handle)));
  }

  async closeAll(): Promise<void> {
    await Promise.all([...this.#sessions.keys()].map((handle) => this.close(handle)));
  }
}

/** Submits a statement and returns the handle of its operation. The statement starts when all earlier ones of the session have started or were refused. */
export function submit(session: GatewaySession, text: string): string {
  if (session.operations.size === operationCountMax) {
    throw failed(
      "Failed to execute statement.",
      new SqlError("run", `The session has ${operationCountMax} operations. Close those that are done.`),
    );
  }
  const started = session.previous.then(() => {
    if (operation.status === "CANCELED") throw new SqlError("run", "The statement was canceled before it started.");
    return session.runner.execute(text);
  });
  const operation: Operation = { started, status: "RUNNING", pages: null };
  session.previous = started.then(
    (execution) => {
      operation.pages = new ResultPages(execution);
      if (operation.status === "RUNNING") operation.status = "FINISHED";
    },
    () => {
      if (operation.status === "RUNNING") operation.status = "ERROR";
    },
  );
  const handle = randomUUID();
  session.operations.set(handle, operation);
  return handle;
}
