// One node of the cluster, in a process that `npm run check -- chaos` kills, pauses and cuts off. Prints "ready" when clients can connect. SIGTERM closes it.
import { createProcessLogger, startBroker } from "blumfeld";

const { propertiesFile } = JSON.parse(process.argv[2]!) as { propertiesFile: string };

const node = await startBroker({
  propertiesFile,
  logger: createProcessLogger({ level: "info", isTerminal: false }),
});
process.on("SIGTERM", () => {
  void node.close().then(() => process.exit(0));
});
process.stdout.write("ready\n");
