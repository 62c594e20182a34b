// Teams, which are access control entries and quotas, and their secrets. No API returns a secret's value, so a member's
// connector sends it to a server of this check.
import { once } from "node:events";
import { rmSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import type { SecretFacts } from "@blumfeld/service";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";

const author = "author";
const colleague = "colleague";
const outsider = "outsider";
export const teamUsers = [author, colleague, outsider];
export const keyFile = "secrets.key";

const topic = "payments-due";
const secretName = "payments-api";
const secretValue = "pässword/&=2";
/** Only these are compared, because a later release may show more. */
const teamFields = ["name", "prefix", "members", "hosts", "folders", "reads", "quotas"];

async function read(site: Site): Promise<string[]> {
  const { teams } = await site.blumJson<{ teams: Record<string, unknown>[] }>("team", "list");
  const lines = teams.flatMap((team) =>
    teamFields.map((name) => `team ${team.name} ${name} ${JSON.stringify(team[name])}`),
  );
  for (const user of teamUsers) {
    const { secrets } = await site.call<{ secrets: SecretFacts[] }>("connect", "GET", "/secrets", undefined, user);
    for (const { changedMs, isKeyMissing, name, owner } of secrets)
      lines.push(`${user} sees ${name} of ${owner} from ${changedMs} ${isKeyMissing ? "without" : "with"} its key`);
  }
  return lines;
}

/** Writes a record, and compares the secret in the request that the connector makes for it. */
async function deliver(site: Site, key: string): Promise<string[]> {
  const tokens = new Map<string, string | null>();
  await using server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, site.urlOf("webhook"));
    tokens.set(pathname, searchParams.get("token"));
    response.writeHead(200, { connection: "close" }).end();
  });
  await once(server.listen(site.portOf("webhook"), "127.0.0.1"), "listening");
  const { offset } = await site.producer.send({ topic, key, value: "due" });
  await site.until(`the connector has delivered the record ${key}`, async () => {
    const [committed] = await site.admin.listGroupOffsets("connect-payments-hook");
    return committed?.offset === offset + 1;
  });
  return differencesOf([`secret ${secretValue}`], [`secret ${tokens.get(`/${key}`)}`]);
}

export const storedTeams: Stored = {
  name: "teams",
  async fill(site) {
    const options = [`--hosts=127.0.0.1:${site.portOf("webhook")}`, "--folders=/srv/payments", "--quotas=produce=10MB"];
    await site.blum("team", "create", "payments", `--members=${author},${colleague}`, ...options);
    await site.blum("team", "create", "analytics", `--members=${outsider}`, "--prefix=reports");
    await site.blum("team", "share", "payments", `topic:${topic}`, "--with", "analytics");
    await Promise.all([site.startService("connect"), site.createTopics([topic])]);
    for (const value of ["replaced", secretValue])
      await site.call("connect", "PUT", `/secrets/${secretName}`, { value }, author);
    for (const name of ["private", "deleted"])
      await site.call("connect", "PUT", `/secrets/${name}`, { value: name }, outsider);
    await site.call("connect", "DELETE", "/secrets/deleted", undefined, outsider);
    const config = {
      "connector.class": "HttpSink",
      "key.converter": "org.apache.kafka.connect.storage.StringConverter",
      "value.converter": "org.apache.kafka.connect.storage.StringConverter",
      "http.api.url": `${site.urlOf("webhook")}/\${key}?token=\${secret:${secretName}}`,
      topics: topic,
    };
    await site.call("connect", "PUT", "/connectors/payments-hook/config", config, colleague);
    const wrong = await deliver(site, "first");
    if (wrong.length > 0) throw new Error(`the release itself is wrong: ${wrong.join("; ")}`);
    return read(site);
  },
  async resume(site, before) {
    await site.startService("connect");
    const wrong = differencesOf(before, await read(site));
    if (wrong.length > 0) return wrong;
    wrong.push(...(await deliver(site, "second")));
    await site.blum("team", "delete", "analytics");
    await site.until("the deleted team has left its member no entry", async () =>
      (await site.admin.describeAcls()).every(({ principal }) => principal !== `User:${outsider}`),
    );
    return wrong;
  },
  async damage(site) {
    await site.blum("team", "unshare", "payments", `topic:${topic}`, "--with", "analytics");
    rmSync(join(site.root, keyFile));
    return [/before: team analytics reads .*payments-due/, /before: colleague sees payments-api .* with its key/];
  },
};
