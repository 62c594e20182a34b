// Follows damage in real files through `blum cluster scrub`, the doctor and the notices.
import { startDamagedCluster } from "@blumfeld/testing/support/damaged-cluster.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { expect, test } from "vitest";

test("damage is found, repaired where a copy exists, and otherwise given up", async () => {
  const environment = { BLUM_BOOTSTRAP: await startDamagedCluster() };
  const blum = async (line: string): Promise<string> => {
    const { code, error, out } = await runBlumWith({ environment }, ...line.split(" "));
    process.exitCode = undefined;
    return `${code} ${out}${error}`;
  };
  expect(await blum("cluster scrub --status")).toMatch(
    /^0 .*1 +- +none yet +0\n.*know of no damage.*does not look for damage/s,
  );
  expect(await blum("cluster scrub absent")).toMatch(/^1 .*absent/);
  const wrongOffsets = ["5", "5-4", "1-2x"].map((offsets) => `--give-up single-0 --offsets ${offsets}`);
  for (const flags of [
    "--yes",
    "--force",
    "--offsets 1-1",
    "--give-up single",
    "single --give-up single-0",
    ...wrongOffsets,
  ])
    expect(await blum(`cluster scrub ${flags}`), flags).toMatch(/^2 /);

  expect(await blum("cluster scrub")).toMatch(/^1 .*single-0 +1 +1 to 1 +lost/s);
  await expect
    .poll(() => blum("cluster scrub paired --status"), { timeout: 60_000 })
    .toMatch(/^0 .*paired-0 +1 +1 to 1 +repaired .*broker 2/s);
  expect(JSON.parse((await blum("cluster scrub single --json")).slice(2))).toMatchObject({
    brokers: [
      { brokerId: 1, ranges: [{ topic: "single", startOffset: 1, endOffset: 2, state: "lost" }] },
      { ranges: [] },
    ],
    unchecked: [],
  });
  expect(await blum("doctor")).toMatch(/^1 .*offsets 1 to 1 of single-0 are lost.*recently repaired/s);
  expect(await blum("cluster scrub --give-up single-0")).toMatch(/^0 .*1 to 1 +lost.*Nothing was changed/s);
  expect(await blum("notice dismiss single-0 --all --of partition")).toMatch(/^1 .*--give-up single-0/s);
  const notices = await blum("notice list --of partition");
  expect(notices).toMatch(/^1 single-0: data is missing/);

  const [command] = /cluster scrub .*/.exec(notices)!;
  expect(await blum(`${command} --yes`)).toBe("0 Readers of single-0 no longer stop at offsets 1 to 1.\n");
  expect(await blum("consume single --from beginning --count 2")).toMatch(/^0 first\nthird\n/);
  expect(await blum("notice list --of partition")).toBe("0 no notices\n");
  expect(await blum("cluster scrub")).toMatch(/^0 .*given-up/s);
});
