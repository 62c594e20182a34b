// Whether clients that trust the source's certificate authority also trust the other cluster.
import { ApiKey } from "@blumfeld/core/protocol";
import { authorityEndingAt } from "@blumfeld/testing/support/expiring-certificates.ts";
import { expect, test } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import { serveKeys } from "../test-support/fake-services.ts";
import { intercept } from "../test-support/programs.ts";
import { lacksTrust, mergeKeyTexts } from "./key-files.ts";
import { loadState } from "./saved-state.ts";
import { problemLines, stateOf } from "./test-support/steps.ts";

const newAuthority = async () => (await authorityEndingAt(Date.UTC(2040, 0))).certificate;
const ofSource = { "ca.pem": await newAuthority(), "ca-key.pem": "key" };
const foreign = { "ca.pem": await newAuthority() };
// An authority is signed by itself, so it can stand for a certificate that it has signed.
const crossSigned = { ...foreign, "ca-cross.pem": ofSource["ca.pem"] };

test("trust is lacking only between two authorities of which the first has not signed the second", () => {
  expect([foreign, crossSigned, ofSource, {}].map((present) => lacksTrust(ofSource, present))).toEqual([
    true,
    false,
    false,
    false,
  ]);
});

test(
  "an authority is offered to a cluster that lacks it, until that has taken it once",
  withFakes(async ({ target }) => {
    const offer = () => mergeKeyTexts(target, ofSource, undefined);
    const written = serveKeys(target, foreign);
    const accept = intercept(target, ApiKey.AlterUserScramCredentials, async () => ({ results: [] }));
    expect(await offer()).toMatchObject([{ subject: "keys" }]);
    accept();
    await offer();
    await offer();
    expect(written).toMatchObject([{ keyFiles: [{ name: "ca.pem" }, { name: "ca-key.pem", text: "key" }] }]);
  }),
);

test(
  "the drill and a restore say whether clients need another certificate",
  withFakes(async ({ source, target }) => {
    const { compare } = stateOf(source, target);
    const remarks = async () =>
      problemLines((await loadState(target, { items: {}, files: ofSource, omitted: [] })).remarks);
    serveKeys(source, ofSource);
    const written = serveKeys(target, crossSigned);
    expect(await compare(/certificates/)).toEqual([
      "ok certificates: Clients with the source's ca.pem trust the standby.",
    ]);
    expect([await remarks(), written]).toEqual([[], []]);
    serveKeys(target, foreign);
    expect(await compare(/certificates/)).toEqual([expect.stringContaining("do not trust")]);
    expect(await remarks()).toEqual([
      "doubtful authority: This cluster has another certificate authority. [give its ca.pem to the clients]",
    ]);
  }),
);
