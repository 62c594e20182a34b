// Runs `blum start --apply`, and saves files as a developer does.
import { expect, test } from "vitest";
import { blum, blumStart, temporaryFolder } from "../test-support/blum-process.ts";
import { writeFiles } from "./test-support/shop-files.ts";

const slow = { timeout: 180_000 };
const local = ["--memory", "--listen", "127.0.0.1:0"];
const project = (topics: string): string => `topics: { ${topics} }\nworkers: { billing: [node, worker.mjs] }`;
const worker = (name: string): string => `
  const timer = setInterval(() => {}, 1000);
  process.on("SIGTERM", () => { console.log("${name} stops"); clearInterval(timer); });
  console.log("${name} runs at", process.env.BOOTSTRAP_SERVERS);`;

test("each save is applied and restarts the worker, and a mistake stops nothing", slow, async () => {
  const folder = temporaryFolder();
  writeFiles(folder, { "blum.yaml": project("orders: {}"), "worker.mjs": worker("first") });
  const { bootstrap, end, errors } = await blumStart(...local, "--apply", folder, "--watch");
  const printed = (pattern: RegExp | string) =>
    expect.poll(() => errors.join("\n"), { timeout: 60_000 }).toMatch(pattern);
  await printed(`first runs at ${bootstrap}`);
  writeFiles(folder, { "worker.mjs": worker("second") });
  await printed(/topic orders.*first stops.*second runs/s);
  writeFiles(folder, { "blum.yaml": project("paid: { configs: { retention.ms: soon } }") });
  await printed("Save a file to try again");
  expect(errors).not.toContain("second stops");
  writeFiles(folder, { "blum.yaml": project("paid: {}") });
  await printed(/\+ topic paid.*second stops.*second runs/s);
  errors.length = 0;
  expect(await end()).toBe(0);
  expect(errors).toContain("second stops");
});

test("without --watch, a project that is refused ends the command", slow, async () => {
  const folder = temporaryFolder();
  writeFiles(folder, { "blum.yaml": project("wide: { replicationFactor: 3 }") });
  expect(await blum("start", ...local, "--no-console", "--apply", folder)).toContain("nothing was changed");
  expect(await blum("start", ...local, "--watch")).toContain("--watch has no effect without --apply");
});
