// Opens data directories that Apache Kafka wrote on a listener with logins: an administrator must see the ACLs,
// delegation tokens and share group offsets that Kafka's own client saw.
import { Admin } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { dataDirs, missingDataDirs } from "../../golden/index.ts";
import { openArchive } from "./archive.ts";
import { readExpected, recordedMs } from "./expected.ts";

const sasl = { mechanism: "PLAIN", username: "admin", password: "admin-secret" } as const;
const module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const logins = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.enabled.mechanisms": "PLAIN",
  "listener.name.plaintext.plain.sasl.jaas.config": `${module} username="admin" password="admin-secret" user_admin="admin-secret";`,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS;User:admin",
};

/** Our client's name of a constant as Java writes it, such as `IDEMPOTENT_WRITE`. */
const javaName = (name: string): string => name.replaceAll("-", "_").toUpperCase();

describe.skipIf(missingDataDirs).each(dataDirs)("%s", (name) => {
  test("has its ACLs, delegation tokens and share group offsets, also when it is opened again", async () => {
    const expected = readExpected(name);
    const archive = openArchive(name);
    const wallMs = Date.now;
    const pastMs = wallMs() - recordedMs(expected);
    const clock = vi.spyOn(Date, "now").mockImplementation(() => wallMs() - pastMs);
    onTestFinished(() => {
      clock.mockRestore();
      archive.remove();
    });
    const shareGroups = Object.entries(expected.groups).filter(([, { type }]) => type === "Share");
    expect(shareGroups).not.toEqual([]);
    for (let openings = 0; openings < 2; openings++) {
      const properties = { ...archive.properties, ...logins };
      await using broker = await startBroker({
        storage: "file",
        dataDirectory: archive.dataDirectory,
        port: 0,
        properties,
      });
      await using admin = new Admin({ bootstrapServers: broker.bootstrap, sasl });

      const acls = (await admin.describeAcls()).map((acl) => [
        ...[acl.resourceType, acl.patternType].map(javaName),
        ...[acl.resourceName, acl.principal, acl.host],
        ...[acl.operation, acl.permission].map(javaName),
      ]);
      expect(acls.map((fields) => fields.join("\t")).sort()).toEqual(expected.acls);

      const tokens = (await admin.describeTokens()).map((token) => ({
        ...token,
        hmac: token.hmac.toString("base64"),
      }));
      expect(tokens).toEqual(
        expected.delegationTokens.map(({ expiryTimestamp, issueTimestamp, maxTimestamp, tokenId, ...rest }) => ({
          ...rest,
          id: tokenId,
          issuedMs: Number(issueTimestamp),
          expiresMs: Number(expiryTimestamp),
          expiresMsMax: Number(maxTimestamp),
        })),
      );

      for (const [group, { shareOffsets }] of shareGroups) {
        const offsets = (await admin.describeShareGroupOffsets(group)).map((one) => [
          `${one.topic}-${one.partition}`,
          { startOffset: String(one.startOffset), leaderEpoch: one.leaderEpoch, lag: String(one.lag) },
        ]);
        expect(Object.fromEntries(offsets)).toEqual(shareOffsets);
      }
    }
  });
});
