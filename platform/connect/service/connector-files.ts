// Creates the connectors that the worker's properties name by files, as `connect-standalone` does. A connector that exists already gets the file's
// configuration. These connectors have no owner.

import { type Logger, mebibyte } from "@blumfeld/core/base";
import { parseProperties } from "@blumfeld/core/model/settings";
import { FileDisk } from "@blumfeld/host/disk";
import { HttpError, ServiceRefused } from "@blumfeld/service";
import { connectorIn } from "../client/connector-file.ts";
import * as changes from "../herder/changes.ts";
import { type NewConnector, named, newConnectorIn } from "../rest/bodies.ts";
import { checkConfig, type RestParts } from "../rest/index.ts";
import { secretsOf } from "../runtime/config/secrets.ts";

const fileBytesMax = 4 * mebibyte;

export async function createConnectors(paths: readonly string[], parts: RestParts, logger: Logger): Promise<void> {
  const { worker } = parts;
  for (const path of paths) {
    const { config, name, target } = readConnector(path);
    try {
      await checkConfig(parts, config);
    } catch (error) {
      if (!(error instanceof HttpError)) throw error;
      throw new ServiceRefused(
        `${path}: ${secretsOf(config).hide(error.message)}`,
        "correct the file, and start again",
      );
    }
    // Another worker leads the group. It applies its own connector files, not this worker's.
    if (!worker.isLeader) return logger.info({ path }, "the connectors' files are left to the leader");
    const sourceDefault = await worker.sourceDefaultOf(name, config, null);
    await worker.change((state) =>
      state.connectors.has(name)
        ? changes.changeConnector(name, config, null, state.connectors.get(name), sourceDefault)
        : changes.createConnector(state, name, config, target, null, sourceDefault),
    );
    logger.info({ path, connector: name }, "the file's connector was created");
  }
}

function readConnector(path: string): NewConnector {
  const text = new FileDisk().readFile(path, fileBytesMax).toString();
  const { config, name, target } = newConnectorIn(connectorIn(text, parseProperties));
  return { name, config: named(config, name), target };
}
