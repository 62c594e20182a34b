// Runs the Docker commands of the manual and the two compose files, with clients on a laptop and in other containers.
import { afterEach, expect, test } from "vitest";
import { letTimePass } from "../../../support/real-time.ts";
import { Container, removeContainers } from "./containers.ts";
import { machineShell, note, onMachine, until, volumeWith } from "./machine/inside.ts";
import { commands } from "./pages.ts";
import { composeServices } from "./rendered.ts";

afterEach(async () => {
  await removeContainers();
  await machineShell("systemctl stop 'test-*'; systemctl reset-failed");
});

const inBackground = (script: string): Promise<string> =>
  machineShell(
    `systemd-run -q -u test-$RANDOM -E PATH -E HOME --working-directory=/source bash -e -c "$(cat <<'END'\n${script}\nEND\n)"`,
  );

/** Runs commands that end with a container in the foreground. Returns its id when Docker calls it healthy. */
async function runAsWritten(script: string): Promise<string> {
  await inBackground(script);
  return until(async () => (await machineShell("docker ps -q --filter health=healthy | grep .")).trim());
}

/** As Docker Desktop does: the laptop's localhost:PORT leads to the published port, and nothing else to a container. */
async function forward(port: number): Promise<void> {
  const target = `EXEC:nsenter -t 1 -n socat - TCP\\:127.0.0.1\\:${port}`;
  await inBackground(`exec ip netns exec laptop socat TCP-LISTEN:${port},fork,reuseaddr '${target}'`);
  await until(() => machineShell(`ip netns exec laptop ss -Hltn sport = ${port} | grep .`));
}

const laptop = "ip netns exec laptop";
const roundTrip = (kcat: string, address: string): Promise<string> =>
  machineShell(`echo hello | ${kcat} -P -b ${address} -t orders -X message.timeout.ms=20000
    timeout 60 ${kcat} -q -b ${address} -G $RANDOM -o beginning -c 1 orders`);

/** The image's executable, for the laptop. */
const blumOf = async (id: string): Promise<string> => {
  const file = `${volumeWith()}/blum`;
  await machineShell(`docker cp -q ${id}:/usr/local/bin/blum ${file}`);
  return `${laptop} ${file}`;
};

test.each(["shortestRun", "firstRun"] as const)("%s serves the laptop and the other containers", async (name) => {
  const id = await runAsWritten(commands[name]);
  await forward(9092);
  expect(await roundTrip(`${laptop} kcat`, "127.0.0.1:9092")).toContain("hello");
  const address = (await machineShell(`docker inspect -f '{{.NetworkSettings.IPAddress}}' ${id}`)).trim();
  expect(await roundTrip("docker run --rm -i blumfeld kcat", `${address}:9092`)).toContain("hello");
  expect(await machineShell(`docker logs ${id}`)).toContain(`ready on localhost:9092 and ${address}:9092 in`);
  expect(await machineShell(`${await blumOf(id)} doctor -b localhost:9092`)).toContain("for another port, use -p");
});

test("another published port and another machine get the advice, which works", async () => {
  const id = await runAsWritten("docker run -p 19092:9092 blumfeld");
  await forward(19_092);
  const doctor = await onMachine("sh", "-c", `${await blumOf(id)} doctor -b localhost:19092 --timeout 5`);
  expect(doctor).toMatchObject({ code: 1, output: expect.stringContaining("KAFKA_ADVERTISED_LISTENERS") });
  await machineShell(`${laptop} kcat -L -b 192.0.2.1:19092`);
  expect(await machineShell(`docker exec ${id} blum doctor`)).toContain("192.0.2.2, which may be another machine");
  expect(await machineShell(`docker logs ${id}`)).toContain("a client that may be on another machine");
  await removeContainers();
  await runAsWritten(commands.otherPort);
  expect(await roundTrip(`${laptop} kcat`, "127.0.0.1:19092")).toContain("hello");
});

test("the tags for Testcontainers are built", async () => {
  expect(await machineShell(commands.tags)).toContain("blumfeld:8.0.0");
});

test("a stop in the first moment is not lost", async () => {
  const stopAtOnce = "id=$(docker run -d blumfeld); docker stop --time 60 $id > /dev/null; docker wait $id";
  for (let round = 0; round < 3; round++) expect(await machineShell(stopAtOnce)).toMatch(/^(0|143)\n$/);
});

test.each([
  ["a new bind mount", { volumes: { "/var/lib/blumfeld": "/srv/new" } }, "chown -R 10001 /var/lib/blumfeld"],
  ["another user and group", { user: "1000:1000" }, "belongs to the user 10001, and this process runs as 1000"],
])("%s is refused with the user's id", async (_, spec, message) => {
  const node = new Container({ name: "broker", ...spec });
  expect([await node.ended(), node.log()]).toEqual([1, expect.stringContaining(message)]);
});

test("further brokers are refused if the data directory is a volume inside the image's volume", async () => {
  const volumes = { "/var/lib/blumfeld/data": volumeWith() };
  const node = new Container({ name: "broker", volumes, environment: { BLUM_CORES: "2" } });
  expect([await node.ended(), node.log()]).toEqual([
    2,
    expect.stringContaining("data-core-1 would not be on its volume"),
  ]);
});

test("the doctor names the unknown voters for which a node waits", async () => {
  const environment = {
    KAFKA_PROCESS_ROLES: "broker,controller",
    KAFKA_NODE_ID: "1",
    KAFKA_LISTENERS: "PLAINTEXT://:9092,CONTROLLER://:9093",
    KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    KAFKA_CONTROLLER_QUORUM_VOTERS: "1@broker:9093,2@mistyped:9093",
  };
  const node = new Container({ name: "broker", environment });
  const reason = "node 2 at mistyped:9093 cannot be reached: its host name";
  await until(() => expect(node.log()).toContain(reason));
  const doctor = await onMachine("docker", "exec", node.id, "blum", "doctor", "--timeout", "3");
  expect(doctor).toMatchObject({ code: 1, output: expect.stringContaining(reason) });
});

test("compose.yaml: the health check waits for all services", async () => {
  const compose = "docker compose --progress quiet -f deploy/docker/compose.yaml";
  await machineShell(`docker tag blumfeld docker-blumfeld; ${compose} up --no-build --wait`);
  for (const { target } of composeServices("compose.yaml").blumfeld!.ports.slice(1))
    expect(await machineShell(`curl -sS --fail localhost:${target}/health`)).not.toBe("");
  await forward(9092);
  expect(await roundTrip(`${laptop} kcat`, "127.0.0.1:9092")).toContain("hello");
  expect(await machineShell(`${compose} stop; docker wait $(docker ps -aq)`)).toBe("0\n");
});

/** The CPU time of all containers' health checks, in microseconds: all of it, less that of the lasting processes. */
const healthCheckMicros = `for id in $(docker ps -q --no-trunc); do
    group=/sys/fs/cgroup/system.slice/docker-$id.scope
    awk '/usage_usec/ { print $2 }' $group/cpu.stat
    for pid in $(pgrep -P $(docker inspect -f '{{.State.Pid}}' $id)); do awk '{ print -($14 + $15) * 10000 }' /proc/$pid/stat; done
  done | awk '{ sum += $1 } END { printf "%d", sum }'`;

test("compose.cluster.yaml: blum works in its containers, and a missing node is named with the reason", async () => {
  const compose = "docker compose --progress quiet -f deploy/docker/compose.cluster.yaml";
  expect(await machineShell(commands.cluster)).toContain("3 brokers respond");
  await machineShell(`${compose} exec -T console blum consume orders --exit`);
  for (const port of [9092, 9093, 9094]) await forward(port);
  expect(await roundTrip(`${laptop} kcat`, "127.0.0.1:9092")).toContain("hello");

  const before = Number(await machineShell(healthCheckMicros));
  await letTimePass(60_000, "the cost of the health checks is reported");
  const share = (Number(await machineShell(healthCheckMicros)) - before) / 60e6;
  note(`the health checks take ${(100 * share).toFixed(1)} % of a core`);

  // Docker forgets the name of a container that has ended. Followers and candidates then call the node in vain.
  const { leaderId } = JSON.parse(await machineShell(`${compose} exec -T kafka-1 blum cluster quorum --json`));
  const gone = [1, 2, 3].find((id) => id !== leaderId)!;
  await machineShell(`${compose} kill kafka-${gone}`);
  const reason = new RegExp(`node ${gone} at kafka-${gone}:9093.*: its host name`);
  await until(async () => expect(await machineShell(`${compose} logs kafka-${leaderId}`)).toMatch(reason));
  const doctor = await onMachine("sh", "-c", `${compose} exec -T kafka-${leaderId} blum doctor --timeout 10`);
  expect(doctor.output).toMatch(reason);
});
