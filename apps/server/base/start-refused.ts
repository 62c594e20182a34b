// The errors of a start that is refused, for the user: what is wrong, and what to do.
import { DiskError } from "@blumfeld/core/base";
import { formatHostAndPort } from "@blumfeld/core/model/settings";

export type StartRefusalCode =
  "address" | "directory-in-use" | "directory-foreign" | "disk" | "metrics-address" | "unsupported";

export class StartRefused extends Error {
  override name = "StartRefused";
  readonly code: StartRefusalCode;
  readonly nextStep: string;
  constructor(code: StartRefusalCode, message: string, nextStep: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
    this.nextStep = nextStep;
  }
}

export function addressRefused(
  error: unknown,
  what: "clients" | "controllers" | "metrics",
  host: string,
  port: number,
): unknown {
  const code = (error as { code?: unknown }).code;
  const address = formatHostAndPort(host, port);
  const refusalCode = what === "metrics" ? "metrics-address" : "address";
  const choices = {
    clients: "with --listen HOST:PORT",
    controllers: "for the controller in the setting listeners",
    metrics: "with --metrics HOST:PORT",
  };
  const other = `choose another address ${choices[what]}`;
  switch (code) {
    case "EADDRINUSE":
      return new StartRefused(
        refusalCode,
        `the address ${address} is in use: another process listens there`,
        `stop that process, or ${other}`,
        error,
      );
    case "EACCES":
      return new StartRefused(
        refusalCode,
        `this user may not listen on ${address}`,
        `use a port above 1023: ${other}`,
        error,
      );
    case "EADDRNOTAVAIL":
    case "ENOTFOUND":
      return new StartRefused(refusalCode, `${address} is not an address of this machine`, other, error);
    default:
      return error;
  }
}

const user = process.getuid === undefined ? "this user" : `this user (id ${process.getuid()})`;
const permissionStep = `give ${user} read and write permission there, or choose another directory with --data`;
const diskSteps: Readonly<Record<string, string>> = {
  ENOSPC: "free space on that file system and start again; acknowledged records are safe",
  EDQUOT: "free space or raise the quota and start again; acknowledged records are safe",
  EACCES: permissionStep,
  EPERM: permissionStep,
  EROFS: "choose a directory on a writable file system with --data; under systemd, add it to ReadWritePaths=",
  ENOTDIR: "a part of that path is a file; choose another directory with --data",
  EIO: "the device failed: check it before starting again",
  EMFILE: "raise the limit of open files (ulimit -n)",
};

/** Explains a DiskError that the user can fix. Returns any other error unchanged. */
export function diskRefused(error: unknown): unknown {
  if (!(error instanceof DiskError)) return error;
  const step = diskSteps[error.code];
  return step === undefined
    ? error
    : new StartRefused("disk", `${error.path}: ${whatHappened(error.code)}`, step, error);
}

function whatHappened(code: string): string {
  if (code === "ENOSPC" || code === "EDQUOT") return "the disk is full";
  if (code === "EACCES" || code === "EPERM") return "permission denied";
  if (code === "EROFS") return "the file system is read-only";
  return code;
}
