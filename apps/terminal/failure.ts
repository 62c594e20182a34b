// What a command tells the user when it fails: one plain sentence, what to do next, and the exit code. Errors that the user can fix are shown without a stack
// trace.
import { exitCode } from "./io.ts";

export class CliFailure extends Error {
  override name = "CliFailure";
  readonly nextStep: string | null;
  readonly exitCode: number;
  constructor(message: string, nextStep: string | null = null, code: number = exitCode.failed) {
    super(message);
    this.nextStep = nextStep;
    this.exitCode = code;
  }
}

export interface FailureText {
  readonly message: string;
  readonly nextStep: string | null;
  readonly exitCode: number;
}

interface ThrownError extends Error {
  readonly code: string;
  readonly nextStep: string;
  readonly isInvalidInput: boolean;
}

export const refusedNextStep = "`blum start` starts one; --bootstrap HOST:PORT names another";

/** The text for any error that ends a command. Unexpected errors keep their stack trace, because they are bugs. */
export function printFailure(error: unknown): FailureText {
  if (error instanceof CliFailure)
    return { message: error.message, nextStep: error.nextStep, exitCode: error.exitCode };
  const { code, isInvalidInput, name, message, stack, nextStep } = error as Partial<ThrownError>;
  if (name === "KafkaError" && message?.includes("ECONNREFUSED") === true)
    return { message, nextStep: systemFailures.ECONNREFUSED!, exitCode: exitCode.failed };
  // Errors that Blumfeld's packages write for users have a `nextStep`: the text that says what the user should do. It is empty if there is nothing to do.
  if (typeof nextStep === "string")
    return {
      message: message ?? "",
      nextStep: nextStep || null,
      exitCode: exitCode[isInvalidInput ? "usage" : "failed"],
    };
  if (name === "KafkaError") return { message: message ?? "", nextStep: null, exitCode: exitCode.failed };
  const known = typeof code === "string" ? systemFailures[code] : undefined;
  if (known !== undefined) return { message: `${message}`, nextStep: known, exitCode: exitCode.failed };
  return { message: stack ?? String(error), nextStep: "please report this", exitCode: exitCode.failed };
}

/** What the user should do about an error of the operating system, by the error's code. */
const systemFailures: Readonly<Record<string, string>> = {
  EACCES: "check the permissions there, or run as another user",
  EADDRINUSE: "stop what listens there, or choose another address with --listen HOST:PORT",
  EADDRNOTAVAIL: "choose an address of this machine with --listen HOST:PORT",
  ECONNREFUSED: `is a broker running there? ${refusedNextStep}`,
  EISDIR: "a directory was given where a file is read; name the file",
  ELOOP: "check the path: its links lead in a circle",
  EMFILE: "raise the limit of open files (ulimit -n)",
  ENOENT: "check the path",
  ENOSPC: "free space on that file system and start again; what was acknowledged is safe",
  ENOTDIR: "check the path: a part of it is a file",
  ENOTFOUND: "check the host's name",
  EPERM: "check the permissions there, or run as another user",
  EROFS: "choose a directory on a file system that can be written",
};
