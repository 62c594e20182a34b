// Checks what a connector's configuration asks of the worker that runs it: settings of its Kafka clients, and exactly-once delivery.
import { parseSettings } from "@blumfeld/core/model/settings";
import type { Config, SourceConnector } from "../api/connector.ts";
import type { Connector } from "../plugins/plugin-table.ts";
import { refusedOverrides } from "../runtime/clients/client-settings.ts";
import { hasTransactions } from "../settings/source-default.ts";
import type { ConfigCheck } from "./config-check.ts";

export function checkDelivery(check: ConfigCheck, worker: Config, connector: Connector): void {
  const policy = worker["connector.client.config.override.policy"] ?? "All";
  for (const name of refusedOverrides(policy, check.config))
    check.complain(
      name,
      `${name} is not allowed: the worker has connector.client.config.override.policy=${policy}; remove it`,
    );
  if (connector.kind === "source") checkExactlyOnce(check, worker, connector);
}

function checkExactlyOnce(check: ConfigCheck, worker: Config, connector: SourceConnector): void {
  const { config } = check;
  const isOn = hasTransactions(config, worker);
  const isRequired = config["exactly.once.support"]?.toLowerCase() === "required";
  const isOwnBoundary = config["transaction.boundary"]?.toLowerCase() === "connector";
  if (!isRequired && !isOwnBoundary) return;
  const outcome = parseSettings(connector.settings, new Map(Object.entries(config)));
  if (!outcome.ok) return;
  if (isRequired && !isOn)
    check.complain(
      "exactly.once.support",
      "exactly.once.support=required needs workers with exactly.once.source.support=enabled; change their settings or remove it",
    );
  if (isRequired && connector.exactlyOnceSupport?.(outcome.settings) !== true)
    check.complain(
      "exactly.once.support",
      `exactly.once.support=required, but ${connector.name} does not promise exactly once with these settings; remove it`,
    );
  if (isOwnBoundary && connector.canDefineTransactionBoundaries?.(outcome.settings) !== true)
    check.complain(
      "transaction.boundary",
      `transaction.boundary=connector, but ${connector.name} does not say where transactions end; use poll or interval`,
    );
}
