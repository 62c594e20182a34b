import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { keyTextOf, serveKeys } from "../test-support/fake-services.ts";
import { itemKey } from "./kind.ts";
import { loadAcls, loadState, saveState } from "./saved-state.ts";
import { aclOf, problemLines, someTopics } from "./test-support/steps.ts";

test(
  "a backup names all that it omits, and stores those omissions that a restore cannot find itself",
  withFakes(async ({ source }) => {
    source.stub({
      describeUsers: async () => [{ name: "b" }, { name: "a" }],
      describeQuotas: () => Promise.reject(source.failure(refusal)),
      describeTokens: async () => [{ owner: "a", requester: "a", issuedMs: 0, expiresMs: 9_000 }],
    });
    source.tables.set(
      "_sql_jobs",
      ["/b", "/a"].map((place) => ({ key: place, value: JSON.stringify({ sealed: 1, chain: { place } }) })),
    );
    const files = { "ca.pem": "ca", "secrets.key": keyTextOf(1) };
    serveKeys(source, files);
    const { omitted, state } = await saveState(source, { withKeys: false });
    expect([JSON.stringify(state.items), ...problemLines(omitted)]).toMatchInlineSnapshot(`
  [
    "{"users":[["a",""],["b",""]],"group-settings":[],"client-metrics":[],"cluster-settings":[],"balancer":[]}",
    "doubtful users: The users a, b are not in the backup: password hashes come only from Blumfeld 0.5 or later, over TLS and for an administrator, and a backup of them needs a passphrase. [blum user set NAME]",
    "doubtful secrets-key: The key of 2 SQL jobs or catalogs with passwords (secrets.key) was not found in the backup. Work that uses them fails without it. [copy that file yourself, or name it with --secrets-key-file; a backup needs a passphrase to keep it (docs/run/secrets.md)]",
    "doubtful quotas: The quotas are not in the backup, because they cannot be read (TOPIC_AUTHORIZATION_FAILED). [run the backup as an administrator]",
    "doubtful checkpoints: The checkpoints of SQL jobs in /a, /b are not copied. A job continues only while that place still has its checkpoint. [let the other cluster's gateways reach it; sql-gateway.checkpoints.retention.ms keeps older ones]",
    "doubtful tokens: The delegation tokens of a are valid only in the cluster that has issued them. [create new ones in the other cluster; connectors and jobs do that themselves]",
    "doubtful certificates: The brokers' certificates and the clients' login files are not in the backup. [keep a copy; a backup with a passphrase has those of --secure]",
  ]
`);
    expect([state.files, state.omitted]).toEqual([{}, omitted.slice(2)]);
    expect(await saveState(source, { withKeys: true })).toMatchObject({
      state: { files, items: { users: [] } },
      omitted: omitted.slice(2, 5),
    });
    const some = await saveState(source, { withKeys: true, ...someTopics("a") });
    expect([JSON.stringify(some.state), some.omitted.length]).toMatchInlineSnapshot(`
  [
    "{"items":{"group-settings":[]},"files":{},"omitted":[{"subject":"users","kind":"doubtful","text":"The users a, b are not in the backup: --topics leaves them out.","repair":"blum user set NAME"}]}",
    1,
  ]
`);
  }),
);

test(
  "a restore keeps present users, and tells refusals from what it has left alone",
  withFakes(async ({ target }) => {
    const users = ["admin", "app"].map((name) => [name, "[]"] as const);
    const settings = ["g", "h"].map((id) => [itemKey(id, "name"), `=${id}`] as const);
    const state = {
      items: {
        users,
        quotas: [[itemKey({ user: null, "client-id": "c" }, "rate"), "1"] as const],
        "group-settings": settings,
      },
      files: { "admin.password": "same", "app.password": "old", "secrets.key": keyTextOf(1) },
      omitted: [],
    };
    await loadState(target, state, { groups: ["h"] });
    expect(target.changes).toEqual(["alter h name=h"]);
    const written = serveKeys(
      target,
      { "admin.password": "same", "ca.pem": "" },
      users.map(([name]) => ({ name, salt: "", storedKey: "", serverKey: "" })),
    );
    target.stub({ describeQuotas: () => Promise.reject(target.failure(refusal)) });
    target.faults["alter g"] = refusal;
    expect(Object.values(await loadState(target, state)).map(problemLines)).toMatchInlineSnapshot(`
  [
    [
      "doubtful group-settings: The group settings name of g are not restored: west: no (TOPIC_AUTHORIZATION_FAILED). [blum config alter]",
    ],
    [
      "doubtful users: The users app are not restored: the cluster has a value of its own. [log in there with that cluster's own password or login file]",
      "doubtful quotas: The quotas rate of user (default) with client-id c are not restored: west: no (TOPIC_AUTHORIZATION_FAILED). [blum quota]",
    ],
  ]
`);
    expect(written).toMatchObject([{ keyFiles: [{ name: "secrets.key" }] }]);
    expect((await loadState(target, { ...state, files: { "admin.password": "other" } })).remarks[0]?.text).toContain(
      "admin, app",
    );
    expect(problemLines((await loadState(target, null)).remarks)).toMatchInlineSnapshot(`
  [
    "doubtful older-backup: This backup has no users, quotas, group settings, client metrics settings, cluster settings, balancer settings or keys. Release 0.4 saved none, and no SQL jobs. [set those again that the cluster had]",
  ]
`);
  }),
);

test(
  "a restore fails if its ACLs are refused, and names those that it cannot apply",
  withFakes(async ({ target }) => {
    const acls = ["allow ana read topic:a", "deny * all cluster"].map(aclOf);
    target.faults = { acls: "SECURITY_DISABLED" };
    expect([await loadAcls(target, []), await loadAcls(target, acls)]).toMatchObject([
      [],
      [{ subject: "acls", kind: "doubtful" }],
    ]);
    target.faults = { "add-acl": refusal };
    await expect(loadAcls(target, acls)).rejects.toThrow("topic:a are not restored");
    target.faults = {};
    expect([await loadAcls(target, acls), target.acls.size]).toMatchObject([
      [{ text: expect.stringContaining("lock out") }],
      1,
    ]);
  }),
);

test(
  "quotas are saved with the whole cluster, and are an omission with some topics",
  withFakes(async ({ source }) => {
    source.stub({ describeQuotas: async () => [{ entity: { user: "ana" }, values: { rate: 1 } }] });
    expect(await saveState(source, { withKeys: false })).toMatchObject({
      state: { items: { quotas: [[itemKey({ user: "ana" }, "rate"), "1"]] } },
      omitted: [],
    });
    expect((await saveState(source, { withKeys: false, ...someTopics("a") })).omitted).toMatchObject([
      { subject: "quotas" },
    ]);
  }),
);
