// Opens the WebAssembly of records.wat.
import { moduleText } from "./generated/records-module.ts";

/** The parts of JavaScript's WebAssembly that are used here. TypeScript has them only among the types for browsers. */
interface WebAssemblyParts {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
}
const { WebAssembly } = globalThis as unknown as { readonly WebAssembly: WebAssemblyParts };

export interface RecordsModule {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  readonly count: { readonly value: number };
  readonly written: { readonly value: number };
  readonly next: { readonly value: number };
  pack(
    at: number,
    end: number,
    between: number,
    betweenLength: number,
    closingLength: number,
    to: number,
    toEnd: number,
  ): number;
  encode(from: number, end: number, to: number): number;
  bytesField(name: number, nameLength: number, from: number, length: number, to: number): number;
  numberField(name: number, nameLength: number, number: number, to: number): number;
}

const pageBytes = 64 * 1024;

/** Undefined until the module is first needed. Null if it cannot run here. */
let compiled: object | null | undefined;

/** Returns a new instance of the module, with a memory of its own. Null if this machine's processor or Node.js cannot run it. */
export function openModule(): RecordsModule | null {
  if (compiled === null) return null;
  try {
    compiled ??= new WebAssembly.Module(Buffer.from(moduleText, "base64"));
    return new WebAssembly.Instance(compiled).exports as unknown as RecordsModule;
  } catch {
    compiled = null;
    return null;
  }
}

/** Makes the memory of a module at least this large. Returns false if the system has not so much memory. */
export function hasMemory({ memory }: RecordsModule, bytes: number): boolean {
  const missing = bytes - memory.buffer.byteLength;
  try {
    if (missing > 0) memory.grow(Math.ceil(missing / pageBytes));
    return true;
  } catch {
    return false;
  }
}
