// Runs the units under the machine's systemd, with the commands of docs/run/deployment/systemd.md.
import { join } from "node:path";
import { afterEach, beforeAll, expect, test } from "vitest";
import { projectDir } from "../runner/cache.ts";
import { mustRun } from "../runner/process.ts";
import { machineShell, until, volumeWith } from "./machine/inside.ts";
import { lastRelease } from "./machine/machine.ts";
import { blockOf, commands } from "./pages.ts";
import { serviceNames } from "./rendered.ts";

const settingsFile = "/etc/blumfeld/server.properties";

beforeAll(() =>
  machineShell("mkdir -p dist; id=$(docker create blumfeld); docker cp -q $id:/usr/local/bin/blum dist; docker rm $id"),
);
async function uninstall(): Promise<void> {
  await machineShell(`systemctl stop 'blumfeld*'
    rm -rf /etc/systemd/system/{,*.wants/}blumfeld* /etc/blumfeld /var/lib/{,private/}blumfeld* /disk2
    if id blumfeld; then userdel blumfeld; fi
    systemctl daemon-reload; systemctl reset-failed`);
}
beforeAll(uninstall);
afterEach(uninstall);

const journalOf = (unit: string): Promise<string> =>
  machineShell(`journalctl -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID ${unit})`);
const serving = (): Promise<string> =>
  until(() => machineShell("curl -sSf 127.0.0.1:9400/in-sync || { journalctl -u blumfeld -n 5 -o cat; false; }"));
const write = (): Promise<string> => machineShell("seq 100 | blum produce orders");
const expectRecords = async (): Promise<void> =>
  expect(await machineShell("blum consume orders --from beginning --exit 2> /dev/null | wc -l")).toBe("100\n");

test("all units start in their sandbox with the settings beside them, survive a kill, and stop cleanly", async () => {
  await machineShell(commands.units);
  await serving();
  expect(await journalOf("blumfeld")).toContain("data in /var/lib/blumfeld");
  const units = serviceNames.map((name) => `blumfeld@${name}`);
  await machineShell(`systemctl start ${units.join(" ")}`);
  for (const name of serviceNames) await until(() => machineShell(`BLUM_SERVICE=${name} blum container health`));
  for (const unit of ["blumfeld", ...units]) expect(await journalOf(unit)).not.toContain('"setting"');
  await write();
  await machineShell("systemctl kill --signal KILL blumfeld");
  await until(expectRecords);
  // As at a shutdown, one transaction stops all units. Only then does systemd stop the services before the node.
  const all = ["blumfeld", ...units].map((unit) => `${unit}.service`).join(" ");
  await machineShell(`systemd-run -q --wait -p "Conflicts=${all}" -p "After=${all}" true`);
  expect(new Set((await machineShell(`systemctl show -P SubState ${all}`)).match(/\w+/g))).toEqual(new Set(["dead"]));
  const results = await machineShell(`systemctl show -P Result ${all}`);
  expect(new Set(results.match(/\w+/g))).toEqual(new Set(["success"]));
});

test("the data of the last release's units stays readable with the fixed user", async () => {
  const earlier = volumeWith();
  const unpack = 'git archive "$0" deploy/systemd | tar -x -C "$1"';
  await mustRun("sh", ["-c", unpack, lastRelease.commit, earlier], { cwd: projectDir });
  await machineShell(`install dist/blum /usr/local/bin/; cd ${join(earlier, "deploy/systemd")}
    install -m 644 *.service /etc/systemd/system/; install -D -m 644 -t /etc/blumfeld settings/*.properties
    systemctl start blumfeld blumfeld@sql`);
  await serving();
  await write();
  const sqlIsReady = () => until(() => machineShell("BLUM_SERVICE=sql blum container health"));
  await sqlIsReady();
  await machineShell(`systemctl stop 'blumfeld*'\n${commands.units}\nsystemctl start blumfeld@sql`);
  await serving();
  await expectRecords();
  await write();
  await sqlIsReady();
  expect(await machineShell("ps -o uid= -p $(systemctl show -P MainPID blumfeld) | xargs")).toBe(
    await machineShell("id -u blumfeld"),
  );
});

test("the data moves to a second disk", async () => {
  await machineShell(commands.units);
  await serving();
  await write();
  await machineShell(`mkdir /disk2\n${commands.secondDisk}`);
  await serving();
  await expectRecords();
  expect(await journalOf("blumfeld")).toContain("data in /disk2/data");
  expect(await machineShell("blum standby role")).toContain("is a primary");
});

test("--cores writes only to the unit's folder if log.dirs is a folder in it", async () => {
  await machineShell(commands.units);
  await serving();
  await write();
  const override = join(volumeWith({ file: blockOf("systemd.md", "--cores", "ini").replaceAll(/^ +/gm, "") }), "file");
  await machineShell(`systemctl stop 'blumfeld*'; cd /var/lib/blumfeld/
    mkdir data; chown --reference=. data; find . -mindepth 1 -maxdepth 1 ! -name data -exec mv -t data {} +
    sed -i 's|^log.dirs=.*|&/data\\nblumfeld.cores.port.step=10|' ${settingsFile}
    install -D ${override} /etc/systemd/system/blumfeld.service.d/override.conf
    systemctl daemon-reload; systemctl start blumfeld`);
  await serving();
  await expectRecords();
  expect(await machineShell("ls /var/lib/blumfeld/")).toContain("data-core-1");
});
