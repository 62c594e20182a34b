// Runs before each test file: gives fast-check the seed of the run, and system tests and simulations eager housekeeping.
import fc from "fast-check";
import { afterAll, expect } from "vitest";
import { hastenHousekeeping } from "./eager-housekeeping.ts";
import { testSeed } from "./test-seeds.ts";

fc.configureGlobal({ seed: testSeed });
if (/\.(system\.test|sim)\.ts$/.test(expect.getState().testPath ?? "")) afterAll(hastenHousekeeping());
// Files share processes, and a command that an earlier file has run may have left its exit code.
process.exitCode = undefined;
