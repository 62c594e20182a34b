// The worker as a service, with its own plug-ins and those of the packages that `plugin.path` names.
import type { Service } from "@blumfeld/service";
import { builtInPlugins, type ConnectPlugin, loadPlugins, PluginTable } from "../plugins/index.ts";
import { openRuntime } from "../runtime/worker-runtime.ts";
import { pluginLibrary } from "../validation/plugin-library.ts";
import { connectServiceWith } from "./connect-service.ts";
import { connectorCertificates } from "./connector-certificates.ts";
import { dryRun } from "./dry-run.ts";
import type { ConnectSettings } from "./settings.ts";

export function connectServiceOf(plugins: readonly ConnectPlugin[]): Service<ConnectSettings> {
  return connectServiceWith(async ({ certificates, clock, cluster, logger, random, settings, timers }) => {
    const loaded = await loadPlugins(settings.get("plugin.path") ?? [], process.cwd());
    for (const entry of loaded.skipped)
      logger.info(
        { entry },
        "plugin.path names a folder without package.json, which is skipped: Java plug-ins cannot run here",
      );
    const table = new PluginTable([...plugins, ...builtInPlugins, ...loaded.plugins]);
    return {
      plugins: (workerConfig) => pluginLibrary(table, workerConfig),
      createRuntime: (parts) =>
        openRuntime({ ...parts, plugins: table, watchCertificates: connectorCertificates(certificates, table) }),
      dryRun: (config, owner, parts) => dryRun(config, owner, { ...parts, plugins: table, cluster, logger }),
      async createVerifier(worker, connectorRights) {
        const { Verifier } = await import("../verify/verifier.ts");
        return new Verifier({ plugins: table, worker, connectorRights, cluster, logger, clock, random, timers });
      },
    };
  });
}
