// Who may read password hashes and key files from a broker, and add to them.
import { changesOf } from "@blumfeld/broker/audit/changes.ts";
import { Consumer } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import type { Cluster } from "@blumfeld/standby/base";
import { writeBrokerKeys } from "@blumfeld/standby/inventory/broker-keys.ts";
import { aclOf, configure } from "@blumfeld/standby/inventory/test-support/steps.ts";
import { expect, test } from "vitest";
import { connect, plainCluster, secureCluster, withAuthorizer } from "../../support/service/copied-clusters.ts";

const asking = { users: [], knownKeys: "", withLogins: true };
const read = ({ admin }: Cluster, request: { users: never[]; knownKeys?: string } = asking) =>
  admin.request("any", ApiKey.DescribeUserScramCredentials, request);
const keyFiles = [{ name: "secrets.key", text: Buffer.alloc(32).toString("base64") }];
const key = Buffer.alloc(64);
const hash = { name: "new", mechanism: 2, iterations: 4096, salt: key, storedKey: key, serverKey: key };

test("only an administrator with TLS and a login of their own gets or adds keys", async () => {
  const { cluster, logIn, loginFile, path } = await secureCluster();
  const { admin } = cluster;
  await admin.setUserPasswords(["viewer", "half", "ops"].map((name) => ({ name, password: name })));
  const grants = ["viewer describe", "half alter", "ops alter", "ops alter-configs"];
  await admin.createAcls(grants.map((grant) => aclOf(`allow ${grant} cluster`)));
  const { hmac, id } = await admin.createToken();
  const sasl = {
    mechanism: "SCRAM-SHA-512",
    username: id,
    password: hmac.toString("base64"),
    isDelegationToken: true,
  } as const;
  const tls = {
    listeners: "SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
    "listener.security.protocol.map": "SSL:SSL,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "SSL",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": `${path}/broker.pem`,
  };
  const viewer = await logIn("viewer", "viewer");
  const rows: [Cluster, string][] = [
    [viewer, "lacks Alter"],
    [await logIn("half", "half"), "lacks Alter"],
    [await connect({ ...loginFile("admin"), sasl }), "delegation token"],
    [await plainCluster({ properties: withAuthorizer }), "no TLS"],
    [await plainCluster({ properties: tls }, { tls: loginFile("admin").tls! }), "no authorizer"],
  ];
  for (const [client, reason] of rows) {
    expect((await read(client)).keys).toEqual({
      refusal: expect.stringContaining(reason),
      digest: "",
      hashes: [],
      files: [],
    });
    expect((await writeBrokerKeys(client, { keyFiles }))?.message).toContain(reason);
  }
  expect((await read(viewer)).logins).toBeNull();
  expect(await writeBrokerKeys(viewer, { hashes: [hash] })).not.toBeNull();
  expect(await admin.describeUsers(["new"])).toEqual([]);
  expect(await read(await connect(loginFile("app")))).toMatchObject({ errorCode: 31, keys: null, logins: null });
  const ops = await logIn("ops", "ops");
  expect(await read(ops, { users: [] })).toMatchObject({ keys: null, logins: null });
  expect(await writeBrokerKeys(ops, { keyFiles })).toBeNull();
  expect(await read(ops)).toMatchObject({
    keys: { refusal: null },
    logins: { own: "User:ops", superUsers: ["User:admin"] },
  });
});

test("invalid keys are refused, and each transfer is audited without its content", async () => {
  const { cluster, text } = await secureCluster();
  const refusalOf = async (written: Parameters<typeof writeBrokerKeys>[1]) =>
    (await writeBrokerKeys(cluster, written))?.message;
  for (const field of ["storedKey", "serverKey"])
    expect(await refusalOf({ hashes: [{ ...hash, [field]: key.subarray(1) }] })).toContain("64 bytes");
  expect(await refusalOf({ hashes: [{ ...hash, iterations: 1 }] })).toContain("Too few iterations");
  expect(await refusalOf({ hashes: [hash, hash] })).toContain("twice");
  expect(await refusalOf({ hashes: [hash], keyFiles })).toContain("separate requests");
  expect(await refusalOf({ keyFiles: [{ name: "secrets.key", text: "short" }] })).toContain("a key has 32");
  expect(await refusalOf({ keyFiles: [{ name: "app.password", text: "a\nb" }] })).toContain("line break");
  const before = text("admin.properties") + text("ca.pem");
  await refusalOf({ keyFiles: ["admin.password", "ca.pem"].map((name) => ({ name, text: "other" })) });
  expect(text("admin.properties") + text("ca.pem")).toBe(before);

  await cluster.admin.createTopics([{ name: "audit-log", partitions: 1 }]);
  await configure(cluster, "broker", "", { "blumfeld.audit.enable": "true" });
  const response = await read(cluster);
  await using log = new Consumer({ ...cluster.options, autoOffsetReset: "earliest" });
  await log.assignTopics(["audit-log"]);
  for await (const event of log) if (event.valueText()?.includes("2 password hashes")) break;
  const audited = changesOf(ApiKey.DescribeUserScramCredentials, asking)!;
  expect(audited(response)).toMatchInlineSnapshot(`
    [
      {
        "errorCode": 0,
        "operation": "READ",
        "resource": "*",
        "resourceType": "KEYS",
        "what": "2 password hashes, secrets.key, ca.pem, ca-key.pem, serve-lake-files, admin.password, app.password",
      },
    ]
  `);
  expect(audited(await read(cluster, { users: [], knownKeys: response.keys!.digest }))).toEqual([]);
  const altered = (more: object) =>
    changesOf(ApiKey.AlterUserScramCredentials, {
      deletions: [],
      upsertions: [],
      hashes: null,
      keyFiles: null,
      ...more,
    })!({ throttleTimeMs: 0, results: [] });
  expect(altered({ keyFiles })).toEqual([
    { operation: "ALTER", resourceType: "KEYS", resource: "secrets.key", errorCode: 0 },
  ]);
  expect(altered({ hashes: [hash] })).toMatchObject([{ operation: "ALTER", resource: "User:new" }]);
});
