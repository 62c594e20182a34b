// Checks the code of the README, of docs/ and of the packages' READMEs against the installed tarballs.
//
// - A block marked `ts` or `js` is a whole program. It runs, and must print the block marked `text` that follows it.
// - A block marked `typescript` is a fragment. It is type-checked together with its page's entry in `contexts`.
// - A block of any other kind, such as `javascript` for browsers, may not import a package.
// - A block with a title after its language belongs to a page that testing/suites/tutorials or pipeline runs.

import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { RunningService } from "@blumfeld/service";
import type { RunningBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { publishedPackages } from "../../../tools/package/packages.ts";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { mustRun } from "../../commands/compat/runner/process.ts";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";
import { developerProject, installMsMax } from "../../support/installed-packages.ts";
import { installed, printedBy, typeErrors, withoutTypes, writeInto } from "../../support/user-programs.ts";

/** Where `blum start --with registry` listens. The programs of the manual connect to these addresses. */
const startedBroker = /(127\.0\.0\.1|localhost):9092/g;
const startedRegistry = /http:\/\/(127\.0\.0\.1|localhost):8081/g;

/** What the fragments of a page take for granted. */
const contexts: Readonly<Record<string, string>> = {
  "docs/apps/client/consumer.md": `import type { Consumer } from "@blumfeld/client";
    declare const consumer: Consumer, sink: import("node:stream").Writable;`,
  "docs/apps/client/databases.md": `import { Consumer, type Database, Outbox, pgDatabase, type Topic } from "@blumfeld/client";
    type Order = { id: string; cents: number };
    type Pool = Parameters<typeof pgDatabase>[0];
    declare const bootstrapServers: string, pool: Pool, order: Order, orders: Topic<string, Order>;
    declare global { var database: Database<{ query(text: string, values: unknown[]): Promise<unknown> }>; }`,
  "docs/apps/client/observing.md": `import type { Consumer, Message } from "@blumfeld/client";
    declare const bootstrapServers: string, consumer: Consumer, handle: (message: Message) => Promise<void>;`,
  "docs/sql/datastream.md": `import { type DataStream, valueState } from "@blumfeld/sql";
    declare const orders: DataStream<{ customer: string; placed: number }>;`,
  "docs/apps/streams/README.md": `import { KafkaStreams, type KStream, type StreamsBuilder } from "@blumfeld/streams";
    declare const bootstrapServers: string, builder: StreamsBuilder, stream: KStream<string, { item: string }>;
    declare const priceOf: (order: { item: string }) => Promise<number>;
    declare global { var app: KafkaStreams; }`,
  "docs/apps/streams/asynchronous.md": `import type { KStream } from "@blumfeld/streams";
    type Order = { customer: string };
    declare const stream: KStream<string, Order>;
    declare const priceOf: (order: Order) => Promise<number>;
    declare const database: { insert(order: Order): Promise<void> };`,
  "docs/apps/streams/production.md": `import { createServer } from "node:http";
    import { KafkaStreams, type KafkaStreamsOptions, type Topology } from "@blumfeld/streams";
    declare const topology: Topology, bootstrapServers: string, logger: NonNullable<KafkaStreamsOptions["logger"]>;`,
  "docs/apps/streams/testing.md": `import { string } from "@blumfeld/client";
    import { avro } from "@blumfeld/schema-registry";
    import type { TopologyTestDriver } from "@blumfeld/streams/test-driver";
    type Order = { item: string };
    declare const schema: string, driver: TopologyTestDriver;`,
  "docs/apps/streams/java.md": `import { readFileSync } from "node:fs";
    import { KafkaStreams, streamsOptionsFromProperties, type Topology } from "@blumfeld/streams";
    declare const topology: Topology;`,
};

interface Block {
  readonly page: string;
  /** The page and the line at which the block begins. */
  readonly name: string;
  /** A name for the block's file, without an extension. */
  readonly file: string;
  readonly language: string;
  readonly code: string;
  readonly output: string;
}

const readPage = (page: string): string => readFileSync(join(projectDir, page), "utf8");

function blocksOf(page: string): Block[] {
  const text = readPage(page);
  const blocks = text.matchAll(/^ *```(\w*)(?: \S+)?\n(.*?)^ *```$(?=\n\n```text\n(.*?)```|)/gms);
  const untitled = [...blocks].filter(([block]) => !/^ *```\w+ /.test(block));
  return untitled.map(({ 1: language = "", 2: code = "", 3: output = "", index }) => {
    const name = `${page}:${text.slice(0, index).split("\n").length}`;
    return { page, name, file: `manual/${name.replaceAll(/\W/g, "-")}`, language, code, output };
  });
}

const readmes = publishedPackages.map(({ folder }) => `${folder}/README.md`);
const documents = readdirSync(join(projectDir, "docs"), { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".md"))
  .map((file) => `docs/${file.replaceAll("\\", "/")}`);
const pages = ["README.md", "examples/README.md", ...documents, ...readmes];
const blocks = pages.flatMap(blocksOf);
const marked = (...languages: string[]): Block[] => blocks.filter(({ language }) => languages.includes(language));

/** These pages are for contributors, and their code imports workspaces that are not published. */
const isForContributors = (page: string): boolean => /^docs\/(internals|decisions)\//.test(page);
const isTestFile = ({ code }: Block): boolean => code.includes('from "vitest"');
const programs = marked("ts", "js").filter(({ page }) => !isForContributors(page));

let project: string;
let broker: RunningBroker;
let registry: RunningService;

beforeAll(async () => {
  project = await developerProject();
  mkdirSync(join(project, "tmp"));
  broker = await installed(project, "blumfeld").startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...keepsOldRecords,
      "group.share.min.heartbeat.interval.ms": 100,
      "group.share.heartbeat.interval.ms": 200,
      "group.consumer.min.heartbeat.interval.ms": 100,
      "group.consumer.heartbeat.interval.ms": 200,
      "group.streams.initial.rebalance.delay.ms": 0,
      "group.streams.min.heartbeat.interval.ms": 100,
      "group.streams.heartbeat.interval.ms": 200,
    },
  });
  const { startRegistry } = installed(project, "@blumfeld/schema-registry/server");
  registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
}, installMsMax);

afterAll(async () => {
  await registry.close();
  await broker.close();
  rmSync(project, { recursive: true, force: true });
});

test("there are programs to run, and one in each package's README", () => {
  expect(programs.length).toBeGreaterThan(40);
  expect(readmes.filter((readme) => !programs.some(({ output, page }) => page === readme && output !== ""))).toEqual(
    [],
  );
});

test("the README's programs need no compiler", async () => {
  const own = programs.filter(({ page }) => page === "README.md");
  expect(own.length).toBeGreaterThan(0);
  for (const { code, output } of own) {
    writeInto(project, { "hello.mjs": code });
    expect(await printedBy(project, ["hello.mjs"])).toBe(output);
  }
});

test("no block that imports a package goes unchecked", () => {
  const imports = /^\s*(import (.* from )?["']|\} from ["'])|\brequire\(["']/m;
  const checked = marked("ts", "js", "typescript");
  expect(blocks.filter((block) => !checked.includes(block) && imports.test(block.code))).toEqual([]);
});

test("every package that the manual names is published", () => {
  const published = publishedPackages.flatMap(({ entries, name }) =>
    Object.keys(entries).map((as) => name + as.slice(1)),
  );
  const named = pages
    .filter((page) => !isForContributors(page))
    .flatMap((page) => Array.from(readPage(page).matchAll(/@blumfeld(\/[a-z-]+)+/g), ([name]) => ({ page, name })));
  expect(named.filter(({ name }) => !published.includes(name))).toEqual([]);
});

test("programs and fragments compile", { timeout: 600_000 }, async () => {
  const typed = marked("ts", "typescript").filter(({ page }) => !isForContributors(page));
  const files = typed.map(({ code, file, language, page }) => {
    const context = language === "typescript" ? (contexts[page] ?? "") : "";
    return [`${file}.mts`, `${code}\n${context}`] as const;
  });
  writeInto(project, Object.fromEntries(files));
  const paths = files.map(([path]) => path);
  expect(await typeErrors(project, paths, "--skipLibCheck")).toEqual([]);
});

const runnable = programs.filter((one) => !isTestFile(one));

test.each(runnable)("$name", { timeout: 90_000 }, async ({ code, file, output }) => {
  const text = code.replaceAll(startedBroker, broker.bootstrap).replaceAll(startedRegistry, registry.url);
  writeInto(project, { [`${file}.mjs`]: withoutTypes(text) });
  // By default, streams applications keep their state in the folder for temporary files.
  expect(await printedBy(project, [`${file}.mjs`], { TMPDIR: join(project, "tmp") })).toBe(output);
});

test("the tests that the manual shows pass under Vitest", { timeout: 600_000 }, async () => {
  const tests = programs.filter(isTestFile);
  expect(tests.length).toBeGreaterThan(2);
  writeInto(project, Object.fromEntries(tests.map(({ code, file }) => [`${file}.test.ts`, code])));
  const args = ["node_modules/vitest/vitest.mjs", "run", "--testTimeout=60000", "--hookTimeout=60000"];
  const output = await mustRun(process.execPath, args, {
    cwd: project,
    env: { NO_COLOR: "1", FORCE_COLOR: undefined },
  });
  expect(output).toContain(`Test Files  ${tests.length} passed (${tests.length})`);
});

test.each(marked("ts", "js").filter(({ page }) => isForContributors(page)))("$name, in the clone", async (block) => {
  const file = `node_modules/.cache/${block.file}.mts`;
  writeInto(projectDir, { [file]: block.code });
  expect(await printedBy(projectDir, ["--import", "tsx", file])).toBe(block.output);
});
