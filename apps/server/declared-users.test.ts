import type { MetadataNode } from "@blumfeld/broker/metadata";
import { seededRandom } from "@blumfeld/core/base";
import { formatStorage } from "@blumfeld/core/controller";
import { type AlterUserScramCredentialsRequest, ErrorCode } from "@blumfeld/core/protocol";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { applyDeclaredUsers } from "./declared-users.ts";
import { firstAccessRecords } from "./first-access.ts";

/** "a1" is the user a with the password 1. */
const usersOf = (logins: readonly string[]) =>
  logins.flatMap(([name = "", password = ""]) =>
    (["SCRAM-SHA-256", "SCRAM-SHA-512"] as const).map((mechanism) => ({
      name,
      mechanism,
      secret: { saltedPassword: Buffer.from(password) },
    })),
  );

function formattedNode() {
  const ports = { disk: new MemoryDisk(), random: seededRandom(1), logger: silentLogger };
  const records = firstAccessRecords({ users: usersOf(["x1", "a1", "b1"]).slice(1) }, ports.random);
  formatStorage({
    ...ports,
    records,
    nowMs: 0,
    nodeId: 1,
    logDirectories: [],
    metadataDirectory: "/d",
    standalone: null,
  });
  const start = async (logins: readonly string[], errorCode: ErrorCode = ErrorCode.NONE): Promise<string[]> => {
    const sent: string[] = [];
    const request = (_: unknown, { deletions, upsertions }: AlterUserScramCredentialsRequest) => {
      sent.push(`-${deletions.map(({ name }) => name)} +${upsertions.map(({ name }) => name)}`);
      return { results: [{ user: "a", errorCode }] };
    };
    const node = { settings: { shape: { metadataLogDirectory: "/d" } }, channel: { request }, catchUp() {} };
    await applyDeclaredUsers(node as unknown as MetadataNode, usersOf(logins), ports);
    return sent;
  };
  return { ports, start };
}

test("the users of a node that was formatted by hand stay", async () => {
  const { start } = formattedNode();
  expect(await start(["c1"])).toEqual(["- +c", "- +c"]);
  expect(await start([])).toEqual(["-c +", "-c +"]);
});

test("each start sends what has changed since the last one that succeeded", async () => {
  const { ports, start } = formattedNode();
  expect(await start([])).toEqual([]);
  expect(await start(["a1", "b1"])).toEqual([]);
  expect(await start([], ErrorCode.CLUSTER_AUTHORIZATION_FAILED)).toEqual(["-a,b +"]);
  expect(await start(["a2", "c1"], ErrorCode.RESOURCE_NOT_FOUND)).toEqual(["-b +a,c", "-b +a,c"]);
  expect(await start(["a2", "c1"])).toEqual([]);
  ports.disk.writeFileAtomic("/d/declared-users.checkpoint", Buffer.from("x"));
  await expect(start([])).rejects.toMatchObject({ nextStep: expect.stringContaining("remove the file") });
});
