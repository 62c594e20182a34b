// Starts the broker of the bundle that the argument names, writes a record, and stores the code that V8 compiled for that.
// The build runs this program with the Node.js that goes into the executable.
import { mkdtempSync } from "node:fs";
import type { Server } from "@blumfeld/cli/base/load-server.ts";
import { Producer } from "@blumfeld/client";
import { storeCompiled } from "@blumfeld/host/process";

void storeCompiled(process.argv[2]!, async (server) => {
  const broker = await (server as Server).startBroker({
    dataDirectory: mkdtempSync("data-"),
    host: "127.0.0.1",
    port: 0,
  });
  const producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({ topic: "first", value: "record" });
  await producer.close();
  await broker.close();
});
