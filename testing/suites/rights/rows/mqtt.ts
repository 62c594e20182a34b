// Who may do what in the MQTT gateway. Its reason codes are told as statuses of HTTP.
import { reason } from "@blumfeld/mqtt/packets/reason-codes.ts";
import { type ConnectFields, connect, publish, subscribe } from "../../../support/mqtt/client-packets.ts";
import { SocketClient } from "../../../support/mqtt/socket-client.ts";
import { type Actor, who } from "../actors.ts";
import type { Operation, Table } from "../table.ts";
import type { World } from "../world.ts";

const statusOf = (code: number): number =>
  code < 0x80 ? 200 : code === reason.badLogin ? 401 : code === reason.notAuthorized ? 403 : code;

export async function mqttTable({ credentials, urlOf }: World): Promise<Table> {
  const operation = (name: string, may: readonly Actor[], fields: ConnectFields, packet?: Buffer): Operation => ({
    name,
    may,
    async run(actor) {
      const { password, tls } = credentials.get(actor)!;
      const login = password === null ? {} : { username: actor, password };
      const client = await SocketClient.open(urlOf("mqtt"), 5, tls);
      client.send(connect(5, { ...login, ...fields }));
      let last = (await client.next())!;
      if (last.code === 0 && packet !== undefined) {
        client.send(packet);
        last = (await client.next())!;
      }
      client.drop();
      return { status: statusOf(last.codes?.[0] ?? last.code!), text: JSON.stringify(last) };
    },
  });
  const stored = { clientId: "pump", isClean: false, properties: { sessionExpirySeconds: 600 } };
  const resume = operation("resume the owner's session", who.ownerAlone, stored);
  await resume.run("owner");
  return {
    values: {},
    rows: {},
    operations: [
      operation("connect", who.users, {}),
      operation("publish", who.writers, {}, publish(5, { topic: "pay/a", payload: "new", qos: 1, packetId: 1 })),
      operation("set a will", who.writers, { will: { topic: "pay/will", payload: "gone" } }),
      operation("subscribe", who.readers, {}, subscribe(5, 1, { "pay/#": 1 })),
      operation("subscribe in a shared group", who.readers, {}, subscribe(5, 1, { "$share/payroll/pay/#": 1 })),
      resume,
      {
        ...operation("clean the owner's session", who.owners, { clientId: "pump" }),
        undo: () => resume.run("owner"),
      },
    ],
  };
}
