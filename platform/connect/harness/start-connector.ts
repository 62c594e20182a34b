// Starts a connector without a worker. Used by the functions that run connectors in tests, and by SQL tables that read or write another system through a
// connector.
import type { Logger } from "@blumfeld/core/base";
import { withPresentNames } from "@blumfeld/core/settings";
import type { Config, SinkConnector, SourceConnector } from "../api/connector.ts";
import type { PluginSettings, SettingsOf } from "../api/settings.ts";
import { readPluginSettings } from "../plugins/plugin-settings.ts";

export interface RunningConnector<S extends PluginSettings> {
  readonly taskConfigs: readonly Config[];
  /**
   * Returns the configuration of a task: that of the connector, overridden by the task's own values in `own`. `config` has the values as texts, and `settings`
   * has them with their types.
   */
  taskSettings(own: Config): { readonly settings: SettingsOf<S>; readonly config: Config };
  close(): Promise<void>;
}

/** Starts a connector. Throws an error that names all wrong settings. */
export async function startConnector<S extends PluginSettings>(
  connector: SourceConnector<S> | SinkConnector<S>,
  written: Config,
  logger: Logger,
  name = "test",
): Promise<RunningConnector<S>> {
  const config = withPresentNames(connector.settings, written);
  const settings = readPluginSettings(connector.settings, config);
  const problems = (await connector.validate?.(settings, config)) ?? [];
  if (problems.length > 0) throw new Error(problems.map(({ message, name }) => `${name}: ${message}`).join("\n"));
  const failures: unknown[] = [];
  const started = await connector.start({
    connector: name,
    settings,
    config,
    logger,
    requestTaskReconfiguration: () => logger.info({}, "the connector has asked for new task configurations"),
    fail: (error) => failures.push(error),
  });
  const taskConfigs = await started.taskConfigs(Number(config["tasks.max"] ?? 1));
  return {
    taskConfigs,
    taskSettings(own) {
      const all = { ...config, ...own };
      return { settings: readPluginSettings(connector.settings, all), config: all };
    },
    async close() {
      await started.close?.();
      if (failures.length > 0) throw failures[0];
    },
  };
}
