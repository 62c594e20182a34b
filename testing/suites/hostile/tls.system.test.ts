// Tests bytes that are not TLS on a TLS port: section 1 of docs/internals/design/hostile-inputs.md. Connections that
// use another protocol must be closed, and TLS connections must still write and read. Each test has the name of its row
// in that document.
import { connect } from "node:net";
import { Admin, Producer } from "@blumfeld/client";
import { ApiKey, encodeRequestFrame } from "@blumfeld/core/protocol";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { authority } from "../security/certificates.ts";

let broker: RunningBroker;
let producer: Producer;
let written = 0;

beforeAll(async () => {
  const root = await authority();
  const identity = await root.issue({ name: "CN=broker", hosts: ["127.0.0.1"] });
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "PLAINTEXT",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.key": identity.privateKey.trim(),
      "ssl.keystore.certificate.chain": identity.certificateChain.trim(),
      "ssl.truststore.type": "PEM",
      "ssl.truststore.certificates": root.certificateChain.trim(),
    },
  });
  const client = { bootstrapServers: broker.bootstrap, tls: { ca: root.certificateChain } };
  await using admin = new Admin(client);
  await admin.createTopic({ name: "control", partitions: 1 });
  producer = new Producer(client);
}, 30_000);
afterAll(async () => {
  await producer?.close();
  await broker?.close();
});
afterEach(async () => {
  expect((await producer.send({ topic: "control", value: "still here" })).offset).toBe(written++);
});

/** Returns what the broker sends until it ends the connection; rejects if it does not end it. */
function answerTo(bytes: Uint8Array): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const received: Buffer[] = [];
    const socket = connect({ port: broker.port, host: "127.0.0.1" }, () => socket.write(bytes));
    const timer = setTimeout(() => {
      socket.destroy();
      reject(new Error("the connection stayed open"));
    }, 5_000);
    socket.on("data", (chunk) => received.push(chunk));
    socket.on("error", () => {});
    socket.on("close", () => {
      clearTimeout(timer);
      resolve(Buffer.concat(received));
    });
  });
}

describe("plain bytes on a TLS port: close; TLS alert where due", () => {
  const header = { correlationId: 1, clientId: "plain" };
  const asked = encodeRequestFrame(ApiKey.ApiVersions, 3, header, {
    clientSoftwareName: "t",
    clientSoftwareVersion: "1",
  });
  const alertRecord = 0x15;
  test.each([
    ["ApiVersions", Buffer.concat(asked)],
    ["HTTP", Buffer.from("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")],
    ["an SSH banner", Buffer.from("SSH-2.0-OpenSSH_9.6\r\n")],
    ["a TLS record that lies", Buffer.from("16030100050100000100", "hex")],
  ])("%s", async (_what, bytes) => {
    const answer = await answerTo(bytes);
    // The broker must send either nothing or a TLS alert, and no bytes of Kafka's protocol.
    if (answer.length > 0) expect(answer[0]).toBe(alertRecord);
  });
});
