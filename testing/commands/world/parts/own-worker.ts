// A sink in a Connect worker that a user runs with a client's properties file, from which its tasks get TLS and login.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../compat/runner/process.ts";
import { until } from "../waiting.ts";
import { oldSinkSettings } from "./connector.ts";
import { idsIn, ordersTopic, type Part } from "./part.ts";

const name = "own-worker";
const topicKinds = ["config", "offset", "status"];

export const ownWorker: Part = {
  name,
  guarantee: { delivery: "at least once" },
  holds: ["stopped"],
  async start(world) {
    const { folder, machine, users } = world;
    const url = `http://127.0.0.1:${await freePort()}`;
    const file = join(folder, `${name}.txt`);
    writeFileSync(file, "");
    const program = machine.startProgram(name, () => {
      const login = readFileSync(machine.site.secureFile("admin.properties"), "utf8").split("\n");
      const stores = login.filter((line) => line.startsWith("ssl."));
      const lines = [
        ...login,
        // Up to release 0.4, users had to repeat these for the tasks.
        ...(machine.runsRelease04 ? stores.flatMap((line) => [`consumer.${line}`, `admin.${line}`]) : []),
        ...topicKinds.map((kind) => `${kind}.storage.topic=${name}-${kind}`),
        `group.id=${name}`,
        `listeners=${url}`,
        "offset.flush.interval.ms=1000",
      ];
      writeFileSync(join(folder, `${name}.properties`), lines.join("\n"));
      return [machine.blumFile, "connect", "start", "-b", machine.site.bootstrap, "--config", `${name}.properties`];
    });
    await until(`${name} is ready`, () => program.log.includes("ready on"));
    const protection = await machine.site.blum("acl", "protect", ...topicKinds.map((kind) => `topic:${name}-${kind}`));
    if (protection.code !== 0) throw new Error(protection.output);
    const body = JSON.stringify({
      "connector.class": "FileStreamSink",
      "key.converter": "StringConverter",
      "value.converter": "StringConverter",
      ...oldSinkSettings(world),
      topics: ordersTopic,
      file,
    });
    const request = users.fetchAs("admin");
    const response = await request(`${url}/connectors/${name}/config`, { method: "PUT", body });
    if (!response.ok) throw new Error(await response.text());
    return {
      program,
      output: async () => idsIn(readFileSync(file, "utf8")),
      status: async () => (await request(`${url}/connectors/${name}/status`)).text(),
      holds: {
        async stopped() {
          const start = await program.stop();
          // The clocks must not speed up during the start, at which a connection that times out ends a worker.
          return async () => {
            const { length } = program.log;
            const { pid } = program;
            start();
            if (program.pid !== pid) await until(`${name} is ready`, () => program.log.includes("ready on", length));
          };
        },
      },
    };
  },
};
