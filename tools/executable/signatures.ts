// The injection invalidates the signature of Node.js. macOS on arm64 kills a program without a valid one, so it is signed
// again, ad hoc. Windows runs unsigned programs, so there the signature is removed.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { checkMacosSignature } from "./macos-signature.ts";
import { userCache } from "./pinned-package.ts";

const toolsFolder = (): string => join(userCache(), "sigtool");
const allocator = (): string => join(toolsFolder(), "bin", "arm64-apple-darwin20.0.0-codesign_allocate");

export const signerMissing =
  "an executable for macOS must be signed: build it on a Mac, or on Linux x64 with micromamba on the PATH, which installs sigtool";

export function canSignForMacos(): boolean {
  if (process.platform === "darwin" || existsSync(allocator())) return true;
  return process.platform === "linux" && process.arch === "x64" && spawnSync("micromamba", ["--version"]).status === 0;
}

export function signForMacos(file: string): void {
  const args = ["-s", "-", "-f", "-i", "blum", file];
  if (process.platform === "darwin") {
    execFileSync("/usr/bin/codesign", args, { stdio: "pipe" });
    return;
  }
  if (!existsSync(allocator())) installSigtool();
  const env = { ...process.env, CODESIGN_ALLOCATE: allocator() };
  execFileSync(join(toolsFolder(), "bin", "codesign"), args, { env, stdio: "pipe" });
  checkMacosSignature(readFileSync(file));
}

/** sigtool is the codesign with which conda-forge and Nix sign their programs. Apple's cctools make room for the signature. */
function installSigtool(): void {
  const options = ["--yes", "--quiet", "--prefix", toolsFolder(), "--override-channels", "--channel", "conda-forge"];
  execFileSync("micromamba", ["create", ...options, "sigtool=0.1.3"], { stdio: "pipe" });
  // The other programs of this package need all of LLVM.
  execFileSync("micromamba", ["install", ...options, "--no-deps", "cctools_impl_osx-arm64=1030.6.3"], {
    stdio: "pipe",
  });
}

const peHeaderPointerAt = 0x3c;
/** Where a 64-bit program has the position and size of its certificate table, counted from its PE header. */
const certificateEntryAt = 168;
const certificateEntryBytes = 8;

/** Returns a 64-bit Windows program without its Authenticode signature, which is at the end of the file. */
export function withoutAuthenticode(program: Buffer): Buffer {
  const entryAt = program.readUInt32LE(peHeaderPointerAt) + certificateEntryAt;
  const tableAt = program.readUInt32LE(entryAt);
  if (tableAt === 0) return program;
  return Buffer.from(program.subarray(0, tableAt)).fill(0, entryAt, entryAt + certificateEntryBytes);
}
