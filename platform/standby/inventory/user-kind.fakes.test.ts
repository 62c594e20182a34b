import { expect, test, vi } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { serveKeys } from "../test-support/fake-services.ts";
import type { Change } from "./kind.ts";
import { lockOutReason } from "./operators.ts";
import { itemsOf } from "./test-support/steps.ts";
import { tokenOwners, userKind } from "./user-kind.ts";

test(
  "a user gets the source's hashes and no others, and an operator keeps its own",
  withFakes(async ({ target }) => {
    const hashOf = (mechanism: number) => ({
      name: "ana",
      mechanism,
      iterations: 9,
      salt: Buffer.of(1),
      storedKey: Buffer.of(2),
      serverKey: Buffer.of(3),
    });
    const change = { key: "ana", value: null, present: "old", isShared: false };
    const reasonFor = async (more: Partial<Change>) => (await userKind.guard(target, [], null))({ ...change, ...more });
    expect([await reasonFor({ present: null }), await reasonFor({})]).toEqual([
      expect.stringContaining("no TLS"),
      lockOutReason,
    ]);
    const written = serveKeys(target, {}, [hashOf(2), hashOf(1)]);
    const deleteUserPasswords = vi.fn(async () => [{ error: target.failure(refusal) }]);
    target.stub({
      deleteUserPasswords,
      describeUsers: async () => [
        { name: "ana", credentials: [{ mechanism: "SCRAM-SHA-256" }, { mechanism: "SCRAM-SHA-512" }] },
      ],
    });
    const value = (await userKind.read(target, true)).get("ana")!;
    expect([value, await itemsOf(userKind, target)]).toEqual([
      '[[1,9,"AQ==","Ag==","Aw=="],[2,9,"AQ==","Ag==","Aw=="]]',
      { ana: "" },
    ]);
    expect([(await userKind.write(target, [{ ...change, value }])).size, written]).toMatchObject([
      0,
      [{ hashes: [hashOf(1)] }, { hashes: [hashOf(2)] }],
    ]);
    expect([(await userKind.write(target, [change])).get("ana")?.code, deleteUserPasswords.mock.calls.length]).toEqual([
      refusal,
      2,
    ]);
    target.addAcls("allow admin all cluster");
    expect(
      await Promise.all(
        [{ present: null }, {}, { key: "admin", isShared: true }, { key: "admin" }, { key: "me", isShared: true }].map(
          reasonFor,
        ),
      ),
    ).toEqual([null, null, null, lockOutReason, lockOutReason]);
  }),
);

test(
  "only lasting tokens that users have made for themselves are named",
  withFakes(async ({ source }) => {
    const tokens = [
      ["b", "b", 1_006],
      ["a", "a", 9_000],
      ["a", "a", 9_000],
      ["brief", "brief", 1_005],
      ["job", "service", 9_000],
    ];
    source.stub({
      describeTokens: async () =>
        tokens.map(([owner, requester, expiresMs]) => ({ owner, requester, expiresMs, issuedMs: 5 })),
    });
    expect(await tokenOwners(source)).toEqual([]);
    serveKeys(source, {});
    expect(await tokenOwners(source)).toEqual(["a", "b"]);
    source.stub({ describeTokens: () => Promise.reject(source.failure(refusal)) });
    expect(await tokenOwners(source)).toEqual([]);
  }),
);
