// V8 may drop a flag in any version. So a program runs with each flag and without it, in a process of its own.
import { execFileSync } from "node:child_process";
import { buildSync } from "esbuild";
import { expect, test } from "vitest";

const contents = `
  import { getHeapSpaceStatistics } from "node:v8";
  import { holdYoungGeneration, limitHeapGrowth, shrinkHeapWhenIdle, systemHeap } from "./heap.ts";
  if (process.argv[2] === "young") holdYoungGeneration();
  if (process.argv[2] === "growth") limitHeapGrowth(40);
  let kept = Array.from({ length: 200_000 }, (_, id) => ({ id, name: "customer " + id }));
  const result = kept.reduce((sum, { id, name }) => sum + id + name.length, 0);
  const youngBytes = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space").space_size;
  const fullBytes = systemHeap.usedBytes();
  kept = null;
  if (process.argv[2] === "idle") shrinkHeapWhenIdle(20);
  else systemHeap.collect();
  const waiting = setInterval(() => {
    const freedBytes = fullBytes - systemHeap.usedBytes();
    if (process.argv[2] === "idle" && freedBytes < 4_000_000) return;
    clearInterval(waiting);
    console.log(JSON.stringify({ result, youngBytes, freedBytes }));
  }, 20);`;

function bundled(contents: string): string {
  const stdin = { contents, resolveDir: import.meta.dirname };
  return buildSync({ stdin, bundle: true, platform: "node", write: false, logLevel: "error" }).outputFiles[0]!.text;
}

test("without pretenuring, a backlog does not put the objects of later requests into the old generation", () => {
  const input = bundled(`
    import { allocateYoung, systemHeap } from "./heap.ts";
    if (process.argv[2] === "young") allocateYoung();
    const requestsOf = (count) => Array.from({ length: count }, (_, id) => ({ id, user: null }));
    globalThis.backlog = requestsOf(500_000);
    systemHeap.collect();
    const before = systemHeap.oldBytes();
    for (let round = 0; round < 1000; round++) globalThis.running = requestsOf(100);
    console.log(systemHeap.oldBytes() - before);`);
  // V8 pretenures only in optimized code, and only when the young generation has its full size.
  const options = ["--max-semi-space-size=1", "--no-concurrent-recompilation"];
  const [plainBytes, youngBytes] = ["plain", "young"].map((flag) =>
    Number(execFileSync(process.execPath, [...options, "-", flag], { input, encoding: "utf8", timeout: 50_000 })),
  );
  expect(plainBytes).toBeGreaterThan(2_000_000);
  expect(youngBytes).toBeLessThan(1_000_000);
});

test("the flags change how much memory a program holds, and not its result", () => {
  const input = bundled(contents);
  const [plain, young, growth, idle] = ["plain", "young", "growth", "idle"].map((flag) =>
    JSON.parse(execFileSync(process.execPath, ["-", flag], { input, encoding: "utf8", timeout: 50_000 })),
  );
  expect([young.result, growth.result, idle.result]).toEqual([plain.result, plain.result, plain.result]);
  expect(young.youngBytes).toBeLessThan(plain.youngBytes / 2);
  expect(plain.freedBytes).toBeGreaterThan(4_000_000);
}, 60_000);
