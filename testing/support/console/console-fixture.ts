// A broker, the console's service and clients for both, which the tests of one file share.
import { Admin, Producer } from "@blumfeld/client";
import { startConsole } from "@blumfeld/console";
import { afterAll } from "vitest";
import { startSubject } from "../../suites/client/subject.ts";
import { keepsOldRecords } from "../eager-housekeeping.ts";
import { ConsoleClient } from "./console-client.ts";

/** Await this at the top of a test file. Everything is closed after the file's last test. */
export async function startConsoleFixture() {
  const broker = await startSubject({
    ...keepsOldRecords,
    "transaction.state.log.min.isr": 1,
    "group.initial.rebalance.delay.ms": 0,
  });
  const bootstrapServers = broker.bootstrap;
  const web = await startConsole({ bootstrapServers, port: 0 }).catch(async (error: unknown) => {
    await broker.close();
    throw error;
  });
  const admin = new Admin({ bootstrapServers });
  const producer = new Producer({ bootstrapServers });
  afterAll(async () => {
    await producer.close();
    await admin.close();
    await web.close();
    await broker.close();
  });
  return { broker, web, page: new ConsoleClient(web.url), admin, producer };
}
