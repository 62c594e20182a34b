// The error of a call to a registry: what the registry refused, or why no registry could be reached, and what the caller can do about it.
import type { FailureClass } from "@blumfeld/core/base";

export interface RegistryFailure {
  /** The HTTP status; 0 if there was no response. */
  readonly status?: number;
  /** The registry's own error code, such as 40401 (there is no such subject). */
  readonly code?: number;
  readonly nextStep?: string;
  /** True: another attempt would fail in the same way. */
  readonly isFinal?: boolean;
  /** True: the response is not that of a registry, so it may come from a proxy. */
  readonly isForeign?: boolean;
}

export class RegistryCallError extends Error {
  override readonly name = "RegistryCallError";
  /** The HTTP status; 0 if there was no response. */
  readonly status: number;
  /** The registry's own error code, such as 40401 (there is no such subject). If the registry sent none, the HTTP status. */
  readonly code: number;
  /** What the caller can do about the error. Empty if the message already says it. */
  readonly nextStep: string;
  readonly isFinal: boolean;
  /** Whether the response is not that of a registry. It then says nothing about a schema or a subject. */
  readonly isForeign: boolean;

  constructor(message: string, failure: RegistryFailure = {}) {
    super(message);
    this.status = failure.status ?? 0;
    this.code = failure.code ?? this.status;
    this.isFinal = failure.isFinal ?? false;
    this.isForeign = failure.isForeign ?? false;
    this.nextStep = failure.nextStep ?? nextSteps[this.code] ?? nextSteps[this.status] ?? "";
  }

  /** Whether the registry is away or busy, so that the same request may succeed later. */
  get isOutage(): boolean {
    if (this.isForeign && (this.status < 400 || this.status === 404 || this.status === 408)) return true;
    return !this.isFinal && (this.status === 0 || this.status === 429 || this.status >= 500);
  }

  /** Only the registry's own refusal of a schema or an id says anything about a record. */
  get failureClass(): FailureClass {
    if (this.isOutage) return "unavailable";
    return this.isForeign || [0, 401, 403].includes(this.status) ? "configuration" : "record";
  }
}

/** What the caller can do about an error. The keys are the registry's error codes and, for errors whose code is not listed, HTTP statuses. */
const nextSteps: Readonly<Record<number, string>> = {
  401: "log in with a user and a password, or with a token that is still valid",
  403: "ask for permissions on the subject's topic, or log in as another user",
  409: "change the schema so that it is compatible: `blum schema check` tells what would be",
  413: "register a smaller schema",
  429: "ask less often",
  40401: "register a schema under that subject first; `blum schema list` shows all subjects",
  40402: "name a version that exists, or `latest`",
  40403: "register the schema first; a message that names it may come from another registry",
  42205: "the registry's mode forbids it: see GET /mode",
};
