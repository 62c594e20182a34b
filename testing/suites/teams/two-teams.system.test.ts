// Two teams follow the tutorials at the same time on one `blum start --secure`. The administrator has run nothing but
// `blum user set` and `blum team create`. The commands are those of the pages, with the team's prefix before each name.
// Moving from Kafka is left out, because that is an administrator's work on the brokers' files.
import { afterAll, beforeAll, expect, test } from "vitest";
import { SearchDouble } from "../../support/connect/search-double.ts";
import { installMsMax } from "../../support/installed-packages.ts";
import { SecureStart } from "../../support/service/secure-start.ts";
import { installDuckDb, startDatabase } from "../tutorials/other-servers.ts";
import { Reader, tutorialText } from "../tutorials/reader.ts";

const slow = { timeout: installMsMax + 600_000 };

/** For each tutorial, the names that get the prefix. */
const names = {
  "first-application": /\b(orders|billing)\b/g,
  "topic-to-sql": /(?<!AS )\b(sales|revenue)\b(?! {2})/g,
  "changing-a-query": /\b(tips|tip[-_](sums|records|totals))\b|(?<=stream |table )TIP/g,
  "database-to-search": /\b(shop|products-source|products-search)\b/g,
  "database-to-duckdb": /\bshop\b|(?<=--table |lake[.-])customers/g,
};
type Tutorial = keyof typeof names;

const started: AsyncDisposable[] = [];
let start: SecureStart;
const teams: { name: string; member: string; servers: Record<number, number> }[] = [];

beforeAll(async () => {
  start = await SecureStart.begin({ services: ["registry", "catalog", "connect", "sql", "ksql"] });
  started.push(start);
  for (const [name, member] of Object.entries({ red: "ana", blue: "ben" })) {
    const database = await startDatabase();
    const search = await SearchDouble.start();
    started.push(database, search);
    const servers = { 5432: database.port, 9200: Number(new URL(search.url).port) };
    const hosts = Object.values(servers).map((port) => `127.0.0.1:${port}`);
    await start.addUser(member);
    await start.must("admin", ["team", "create", name, "--members", member, "--hosts", hosts.join()]);
    teams.push({ name, member, servers });
  }
}, slow.timeout);
afterAll(async () => {
  for (const part of started) await part[Symbol.asyncDispose]();
}, 120_000);

/** The page's code blocks as a member of the team has them: the cluster runs already, and programs log in. */
function pageFor(tutorial: Tutorial, team: string): string {
  const properties = 'producerOptionsFromProperties(readFileSync(process.env.BLUM_COMMAND_CONFIG, "utf8")).options';
  const login = `const { sasl, tls } = ${properties};`;
  const imports =
    'import { readFileSync } from "node:fs";\nimport { producerOptionsFromProperties } from "@blumfeld/client";';
  return tutorialText(tutorial)
    .replace(/^```console terminal-\d\n(\^C\n)?(\$ npx blum start[^`]*)?```$/gm, "")
    .replace(names[tutorial], (name) =>
      name === name.toUpperCase() ? `${team.toUpperCase()}_${name}` : `${team}_${name}`,
    )
    .replace(/^import .* from "@blumfeld\/client";$/gm, `$&\n${imports}\n${login}`)
    .replaceAll("{ bootstrapServers:", "{ sasl, tls, bootstrapServers:")
    .replace(/^GROUP +TYPE.*\n(\w+) .*$/m, "GROUP…$1…Empty…");
}

const tutorials = Object.keys(names) as Tutorial[];

test.each(tutorials)("%s", slow, async (tutorial) => {
  const followed = teams.map(async ({ member, name, servers }) => {
    const broker = Number(start.bootstrap.split(":")[1]);
    await using reader = await Reader.begin({ ...servers, 9092: broker }, start.environmentOf(member));
    if (tutorial === "database-to-duckdb") await installDuckDb(reader);
    await reader.followText(pageFor(tutorial, name));
  });
  await Promise.allSettled(followed);
  await Promise.all(followed);
});

test(
  "neither team sees a name of the other, and the doctor finds nobody who reaches the services' topics",
  slow,
  async () => {
    for (const [at, { member }] of teams.entries()) {
      const other = new RegExp(`${teams[1 - at]?.name}_`, "i");
      for (const list of [
        ["topic", "list"],
        ["group", "list"],
        ["connector", "list"],
        ["sql", "jobs"],
        ["ksql", "SHOW QUERIES"],
      ])
        expect(await start.must(member, list), list.join(" ")).not.toMatch(other);
      // The lake's tutorial ends by deleting its source, and the status must say so.
      const isStale = tutorials.includes("database-to-duckdb");
      const lake = await start.blum(member, ["lake", "status"]);
      expect([lake.code, lake.output.includes("source MISSING")], lake.output).toEqual([isStale ? 1 : 0, isStale]);
      expect(lake.output).not.toMatch(other);
    }
    const { output } = await start.blum("admin", ["doctor", "--sample", "0"]);
    expect(output).toMatch(/protection.* are only open to the brokers' super\.users/);
  },
);
