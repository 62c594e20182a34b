// A sink of Avro records. Each batch of orders has a new schema, so both its writer and the sink need the registry.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import avro from "avsc";
import { startConnector } from "./connector.ts";
import type { Part } from "./part.ts";

const topic = "shop-avro";
const intType = avro.Type.forSchema("int");

export const avroSink: Part = {
  name: "avro-sink",
  guarantee: { delivery: "at least once" },
  holds: ["stopped", "cut off"],
  async start(world) {
    const { users } = world;
    const file = join(world.folder, "avro-sink.txt");
    let isCutOff = false;
    let schemaCount = 0;
    const proxy = await world.serve(async (request, response) => {
      if (isCutOff) return response.destroy();
      const forwarded = await users.fetchAs("admin")(`${world.machine.site.urlOf("registry")}${request.url}`);
      return response.writeHead(forwarded.status).end(await forwarded.text());
    });
    writeFileSync(file, "");
    await users.createTopic(topic);
    const { holds, listing, status } = await startConnector(world, "admin", "avro-sink", {
      "connector.class": "FileStreamSink",
      "value.converter": "AvroConverter",
      "value.converter.schema.registry.url": `http://${proxy}`,
      // With these delays, the event `outage` outlasts all restarts of a task.
      "blumfeld.task.restart.delay.ms": "50",
      "blumfeld.task.restart.delay.max.ms": "15000",
      topics: topic,
      file,
    });
    return {
      status,
      listing,
      async accept(rows, producer) {
        const fields = [{ name: "id", type: "int", default: ++schemaCount }];
        const schema = JSON.stringify({ type: "record", name: "Order", fields });
        const route = `POST /subjects/${topic}-value/versions`;
        const head = Buffer.alloc(5);
        head.writeInt32BE((await users.call<{ id: number }>("admin", "registry", route, { schema })).id, 1);
        const timestamp = world.clocks.wallMs;
        await producer.send(
          rows.map(({ id }) => ({ topic, timestamp, value: Buffer.concat([head, intType.toBuffer(id)]) })),
        );
      },
      output: async () => (readFileSync(file, "utf8").match(/\d+(?=\})/g) ?? []).map(Number),
      holds: {
        ...holds,
        async "cut off"() {
          isCutOff = true;
          return () => {
            isCutOff = false;
          };
        },
      },
    };
  },
};
