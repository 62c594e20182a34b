// The GSS-API of MIT Kerberos (RFC 2744), called through the package koffi: names, credentials, and what all calls have in common. Each credential names its
// own keytab or ticket cache, so that the listeners and clients of one process can use different ones.
import { GssFailure } from "@blumfeld/core/security";
import { type Koffi, type NativeFunction, NativeMemory, type NativeValue } from "./native-memory.ts";

export const kerberosLibrary = "libgssapi_krb5.so.2";

/** The address of an object that the Kerberos library created. */
export type Handle = bigint;
export const noHandle: Handle = 0n;

const oids = {
  kerberos: "2a864886f712010202",
  hostService: "2a864886f71201020104",
  principal: "2a864886f71201020201",
} as const;
type Oid = keyof typeof oids;

const usages = { initiate: 1, accept: 2 } as const;
/** The bits that are set in a call's result if there was an error. */
const errorBits = 0xffff_0000;
/** GSS_C_INDEFINITE: requests credentials with the longest possible lifetime. */
const longest = 0xffff_ffff;
/** The most calls on other threads at a time; further ones wait. The package koffi refuses more than 256. */
const callsAsideMax = 64;
const statusOfCall = 1;
const statusOfMechanism = 2;
/** The texts that Kerberos returns if it has no reason for an error, as for an invalid token. */
const noReasons: ReadonlySet<string> = new Set(["", "Success", "Unknown error"]);

const signatures = {
  gss_import_name: "void *minor, void *text, void *type, void *name",
  gss_canonicalize_name: "void *minor, void *name, void *mechanism, void *canonical",
  gss_display_name: "void *minor, void *name, void *text, void *type",
  gss_release_name: "void *minor, void *name",
  gss_acquire_cred_from:
    "void *minor, void *name, uint32_t seconds, void *mechanisms, int usage, void *store, void *credential, void *actual, void *lifetime",
  gss_release_cred: "void *minor, void *credential",
  gss_accept_sec_context:
    "void *minor, void *context, void *credential, void *input, void *bindings, void *source, void *mechanism, void *output, void *flags, void *lifetime, void *delegated",
  gss_init_sec_context:
    "void *minor, void *credential, void *context, void *target, void *mechanism, uint32_t wanted, uint32_t seconds, void *bindings, void *input, void *actual, void *output, void *flags, void *lifetime",
  gss_delete_sec_context: "void *minor, void *context, void *output",
  gss_wrap: "void *minor, void *context, int isSecret, uint32_t quality, void *input, void *wasSecret, void *output",
  gss_unwrap: "void *minor, void *context, void *input, void *output, void *wasSecret, void *quality",
  gss_release_buffer: "void *minor, void *buffer",
  gss_display_status: "void *minor, uint32_t status, int type, void *mechanism, void *position, void *text",
} as const;
type Name = keyof typeof signatures;

/**
 * The places of Kerberos keys and tickets, under the names that the Kerberos library has for these places. If a place is not given, the library uses its
 * default.
 */
export type CredentialStore = Readonly<Partial<Record<"keytab" | "client_keytab" | "ccache", string>>>;

export class GssLibrary {
  private readonly koffi: Koffi;
  private readonly functions: Readonly<Record<Name, NativeFunction>>;
  /** Object identifiers in the Kerberos library's format, allocated for the life of the process. */
  readonly oidAt: Readonly<Record<Oid, bigint>>;
  private readonly mechanisms: bigint;
  private callsAside = 0;
  private readonly waiting: (() => void)[] = [];

  /** Throws an Error if MIT Kerberos is not installed on this machine. */
  constructor(koffi: Koffi) {
    this.koffi = koffi;
    const library = koffi.load(kerberosLibrary);
    const functions = Object.entries(signatures).map(([name, parameters]) => [
      name,
      library.func(`uint32_t ${name}(${parameters})`),
    ]);
    this.functions = Object.fromEntries(functions) as Record<Name, NativeFunction>;
    const memory = this.memory();
    const described = Object.entries(oids).map(([name, hex]) => {
      const elements = Buffer.from(hex, "hex");
      return [name, memory.counted(elements.length, memory.bytes(elements))];
    });
    this.oidAt = Object.fromEntries(described) as Record<Oid, bigint>;
    this.mechanisms = memory.words(1n, this.oidAt.kerberos);
  }

  /** Memory for the arguments of one call. The caller frees it. */
  memory(): NativeMemory {
    return new NativeMemory(this.koffi);
  }

  /**
   * Calls the library's function `name`. Adds a first argument before `values`: the address for the minor status. Throws GssFailure if the function reports an
   * error.
   */
  call(name: Name, ...values: NativeValue[]): number {
    const memory = this.memory();
    try {
      const minorAt = memory.words(0n);
      return this.checked(this.functions[name](minorAt, ...values), memory.uint32(minorAt));
    } finally {
      memory.free();
    }
  }

  /** Calls a function of the Kerberos library on another thread, for calls that wait for a disk or the network. */
  async callAside(name: Name, ...values: NativeValue[]): Promise<number> {
    if (this.callsAside === callsAsideMax) await new Promise<void>((resolve) => this.waiting.push(resolve));
    else this.callsAside++;
    const memory = this.memory();
    try {
      const minorAt = memory.words(0n);
      const major = await new Promise<number>((resolve, reject) => {
        this.functions[name].async(minorAt, ...values, (error, result) => (error ? reject(error) : resolve(result)));
      });
      return this.checked(major, memory.uint32(minorAt));
    } finally {
      memory.free();
      const next = this.waiting.shift();
      if (next === undefined) this.callsAside--;
      else next();
    }
  }

  private checked(major: number, minor: number): number {
    if ((major & errorBits) === 0) return major;
    // The minor status has Kerberos's exact reason; the major status has only the kind of error.
    const reason = this.statusText(minor, statusOfMechanism);
    throw new GssFailure(noReasons.has(reason) ? this.statusText(major, statusOfCall) : reason);
  }

  private statusText(status: number, type: number): string {
    const memory = this.memory();
    try {
      const scratch = memory.words(0n, 0n);
      const text = memory.words(0n, 0n);
      const position = memory.words(0n);
      this.functions.gss_display_status(scratch, status, type, this.oidAt.kerberos, position, text);
      return this.takeBuffer(memory, text).toString("utf8");
    } finally {
      memory.free();
    }
  }

  /** Copies the buffer that a call has returned, and releases it. */
  takeBuffer(memory: NativeMemory, at: bigint): Buffer {
    const content = memory.read(memory.word(at, 1), Number(memory.word(at)));
    // gss_release_buffer frees the content, and also puts an empty buffer at this address.
    this.functions.gss_release_buffer(memory.words(0n), at);
    return content;
  }

  /** Releases the object. Has no effect if `handle` is `noHandle`, which stands for no object. */
  release(name: "gss_release_name" | "gss_release_cred", handle: Handle): void {
    if (handle === noHandle) return;
    const memory = this.memory();
    this.functions[name](memory.words(0n), memory.words(handle));
    memory.free();
  }

  deleteContext(context: Handle): void {
    if (context === noHandle) return;
    const memory = this.memory();
    this.functions.gss_delete_sec_context(memory.words(0n), memory.words(context), null);
    memory.free();
  }

  nameFrom(text: string, type: "hostService" | "principal"): Handle {
    const memory = this.memory();
    try {
      const nameAt = memory.words(noHandle);
      this.call("gss_import_name", memory.buffer(Buffer.from(text)), this.oidAt[type], nameAt);
      return memory.word(nameAt);
    } finally {
      memory.free();
    }
  }

  /** Returns the name as text, and releases the name. */
  takeName(name: Handle): string {
    const memory = this.memory();
    try {
      const text = memory.words(0n, 0n);
      this.call("gss_display_name", name, text, null);
      return this.takeBuffer(memory, text).toString("utf8");
    } finally {
      this.release("gss_release_name", name);
      memory.free();
    }
  }

  /** The realm for names without one; empty if this machine has no default realm. */
  defaultRealm(): string {
    const name = this.nameFrom("x", "principal");
    const memory = this.memory();
    try {
      const canonicalAt = memory.words(noHandle);
      this.call("gss_canonicalize_name", name, this.oidAt.kerberos, canonicalAt);
      return this.takeName(memory.word(canonicalAt)).slice("x@".length);
    } catch (error) {
      if (error instanceof GssFailure) return "";
      throw error;
    } finally {
      this.release("gss_release_name", name);
      memory.free();
    }
  }

  /** The credential with which a broker accepts logins. Reads the keytab. Throws GssFailure if the keytab cannot be used. */
  acceptor(principal: string | null, store: CredentialStore): Handle {
    const memory = this.memory();
    const name = this.principalFrom(principal);
    try {
      const credentialAt = memory.words(noHandle);
      this.call("gss_acquire_cred_from", ...this.wanted(memory, name, "accept", store), credentialAt, null, null);
      return memory.word(credentialAt);
    } finally {
      this.release("gss_release_name", name);
      memory.free();
    }
  }

  /**
   * The credential with which a client logs in: an existing ticket, or one requested with the keytab. Throws GssFailure if there is no ticket and none can be
   * requested.
   */
  async initiator(principal: string | null, store: CredentialStore): Promise<Handle> {
    const memory = this.memory();
    const name = this.principalFrom(principal);
    try {
      const credentialAt = memory.words(noHandle);
      const wanted = this.wanted(memory, name, "initiate", store);
      await this.callAside("gss_acquire_cred_from", ...wanted, credentialAt, null, null);
      return memory.word(credentialAt);
    } finally {
      this.release("gss_release_name", name);
      memory.free();
    }
  }

  private principalFrom(principal: string | null): Handle {
    return principal === null ? noHandle : this.nameFrom(principal, "principal");
  }

  private wanted(memory: NativeMemory, name: Handle, use: keyof typeof usages, store: CredentialStore): NativeValue[] {
    const texts = Object.entries(store).flat();
    const storeAt =
      texts.length === 0
        ? null
        : memory.counted(texts.length / 2, memory.words(...texts.map((text) => memory.bytes(Buffer.from(text)))));
    return [name, longest, this.mechanisms, usages[use], storeAt];
  }
}
