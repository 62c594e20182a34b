// Loads a CommonJS bundle together with the code that V8 compiled from it earlier. Without this, a third of the broker's start time would be compilation,
// because Node.js 20 does not store compiled code itself. The build runs the bundle once and stores the compiled code beside it.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { Script } from "node:vm";
import { crc32 } from "node:zlib";
import { isNodeItself } from "../system/runtime.ts";

interface Loaded {
  readonly script: Script;
  readonly exports: unknown;
}

type Require = (name: string) => unknown;

type ModuleFunction = (
  require: Require,
  module: { exports: unknown },
  exports: unknown,
  file: string,
  folder: string,
) => void;

const checksumBytes = 4;

/** The file with the compiled code of the bundle `path`. V8 can only use code that the same version of V8 has compiled, so the version is part of the name. */
export const compiledPath = (path: string): string => `${path}.${process.versions.v8}.compiled`;

/**
 * Loads the bundle at `path` and returns its exports. Returns undefined if there is no compiled code for this version of V8, or if it does not belong to the
 * bundle. Every call that succeeds creates new copies of the bundle's modules.
 */
export function loadCompiled(path: string): unknown {
  const compiled = compiledPath(path);
  if (!isNodeItself() || !existsSync(compiled) || !existsSync(path)) return undefined;
  return loadStored(path, readFileSync(path), readFileSync(compiled));
}

/** Like `loadCompiled`, for the contents of both files. */
export function loadStored(path: string, source: Buffer, stored: Buffer, requireModule?: Require): unknown {
  const code = stored.subarray(checksumBytes);
  // V8 checks only the lengths of the bundle and of its compiled code. So compare the checksum: compiled code that was damaged or made from another bundle
  // would crash the process.
  if (!checksum(source, code).equals(stored.subarray(0, checksumBytes))) return undefined;
  return load(path, source, code, requireModule).exports;
}

/**
 * Loads the bundle at `path` and passes its exports to `use`, which calls some of the bundle's functions. Then stores the code that V8 has compiled for these
 * functions.
 */
export async function storeCompiled(path: string, use: (exports: unknown) => Promise<void>): Promise<void> {
  const source = readFileSync(path);
  const { exports, script } = load(path, source);
  await use(exports);
  const code = script.createCachedData();
  writeFileSync(compiledPath(path), Buffer.concat([checksum(source, code), code]));
}

function checksum(source: Buffer, code: Buffer): Buffer {
  const bytes = Buffer.alloc(checksumBytes);
  bytes.writeUInt32BE(crc32(code, crc32(source)));
  return bytes;
}

/** Runs a bundle as Node.js runs a CommonJS module. The bundle must not contain `import()`. */
function load(path: string, source: Buffer, cachedData?: Buffer, requireModule: Require = createRequire(path)): Loaded {
  const script = new Script(`(function (require, module, exports, __filename, __dirname) {\n${source}\n})`, {
    filename: path,
    lineOffset: -1,
    cachedData,
  });
  const module: { exports: unknown } = { exports: {} };
  const run = script.runInThisContext() as ModuleFunction;
  run(requireModule, module, module.exports, path, dirname(path));
  return { script, exports: module.exports };
}
