// Runs before each test file: gives fast-check the seed of the run.
import fc from "fast-check";
import { testSeed } from "./test-seeds.ts";

fc.configureGlobal({ seed: testSeed });
