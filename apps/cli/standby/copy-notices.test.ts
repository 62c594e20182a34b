// `blum notice` and the notices that a standby has stored in a broker of this process.
import { Cluster } from "@blumfeld/standby/base";
import { restoreOwner, StateWriter } from "@blumfeld/standby/state";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

test("the notice of a restore is listed and dismissed", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const cluster = new Cluster({ bootstrapServers: broker.bootstrap });
  const state = new StateWriter(cluster);
  for (const subject of ["gap:a-0", "gap:b-0"])
    await state.raise(restoreOwner, { subject, kind: "missing", text: "Lost." });
  await Promise.all([state.close(), cluster.close()]);
  const notice = (words: string) =>
    runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap } }, "notice", ...words.split(" "));

  expect((await notice("list --of backup")).out).toBe("no notices\n");
  expect((await notice("dismiss restore gap:a-0 --of restore")).out).toBe("dismissed gap:a-0\n");
  const { code, out } = await notice("list --of restore --json");
  expect([code, JSON.parse(out)]).toMatchObject([1, [{ of: "restore", subject: "gap:b-0", text: "Lost." }]]);
});
