// The form for a connector: the plugins of a Connect worker, their settings, and a dry run. Nothing is created.
import { ConnectCallError, type ConnectClient } from "@blumfeld/connect/client";
import { hiddenSecret, withoutUrlSecrets } from "@blumfeld/core/base";
import type { ConnectorDraft, ConnectorField, ConnectorForm, ConnectorTry, PluginRow } from "../../contract/index.ts";
import { badRequest, ConsoleError } from "../base/console-error.ts";
import { presentConfig, shownValue, withSecrets } from "./connector-pages.ts";

/** The configuration that the page has sent, with the secrets that the page does not know. */
async function configToCheck(
  connect: ConnectClient,
  { config, name }: ConnectorDraft,
): Promise<Record<string, string>> {
  const hasHidden = Object.values(config).some((value) => String(value).includes(hiddenSecret));
  return { ...withSecrets(config, hasHidden ? await presentConfig(connect, name) : null), name };
}

export async function plugins(connect: ConnectClient): Promise<PluginRow[]> {
  const found = (await connect.call("GET", "/connector-plugins")) as readonly {
    readonly class: string;
    readonly type: string;
    readonly version: string | null;
  }[];
  return found.flatMap(({ class: name, type, version }) =>
    type === "source" || type === "sink" ? [{ class: name, type, version: version ?? null }] : [],
  );
}

interface Validated {
  readonly error_count: number;
  readonly groups: readonly string[];
  readonly configs: readonly {
    readonly definition: {
      readonly name: string;
      readonly type: string;
      readonly required: boolean;
      readonly default_value: string | null;
      readonly importance: string;
      readonly documentation: string | null;
      readonly group: string | null;
      readonly display_name: string | null;
    };
    readonly value: {
      readonly value: string | null;
      readonly recommended_values: readonly string[];
      readonly errors: readonly string[];
      readonly visible: boolean;
    };
  }[];
}

const pluginPath = ({ config }: ConnectorDraft): string => {
  const name = config?.["connector.class"];
  if (typeof name !== "string" || name === "") throw badRequest("the configuration has no connector.class");
  return `/connector-plugins/${encodeURIComponent(name)}/config`;
};

/** Checks a configuration, and describes every setting that the connector declares. Nothing is created. */
export async function connectorForm(connect: ConnectClient, draft: ConnectorDraft): Promise<ConnectorForm> {
  const path = `${pluginPath(draft)}/validate`;
  const checked = (await connect.call("PUT", path, await configToCheck(connect, draft))) as Validated;
  const fields = new Map<string, ConnectorField[]>(checked.groups.map((group) => [group, []]));
  for (const { definition, value } of checked.configs) {
    const group = definition.group ?? "Other";
    const list = fields.get(group) ?? [];
    fields.set(group, list);
    list.push({
      name: definition.name,
      label: definition.display_name ?? definition.name,
      type: definition.type.toLowerCase(),
      documentation: definition.documentation ?? "",
      isRequired: definition.required,
      isAdvanced: definition.importance === "LOW",
      isVisible: value.visible,
      initial: definition.default_value,
      value: value.value === null ? null : shownValue(definition.name, value.value),
      suggestions: value.recommended_values,
      errors: value.errors.map(withoutUrlSecrets),
    });
  }
  const groups = [...fields].filter(([, list]) => list.length > 0).map(([name, list]) => ({ name, fields: list }));
  return { groups, errorCount: checked.error_count };
}

interface Tried {
  readonly record: {
    readonly topic: string;
    readonly key: { readonly value: string };
    readonly value: { readonly value: string };
  };
  readonly steps: readonly {
    readonly name: string;
    readonly record: Tried["record"] | null;
    readonly isChanged: boolean;
    readonly error: string | null;
  }[];
}

/** Asks the Connect worker what the connector's transforms make of a few records. Only Blumfeld's own workers can tell that. */
export async function connectorTry(connect: ConnectClient, draft: ConnectorDraft): Promise<ConnectorTry> {
  let tried: readonly Tried[];
  const path = `${pluginPath(draft)}/dry-run`;
  const config = await configToCheck(connect, draft);
  try {
    tried = (await connect.call("PUT", path, config)) as readonly Tried[];
  } catch (error) {
    if (!(error instanceof ConnectCallError) || (error.status !== 404 && error.status !== 405)) throw error;
    throw new ConsoleError(
      "NOT_SUPPORTED",
      "this Connect worker cannot try a configuration",
      "create the connector for a topic of its own first",
    );
  }
  return {
    records: tried.map(({ record, steps }) => {
      const last = steps.findLast(({ record: made }) => made !== null)?.record ?? record;
      return {
        topic: last.topic,
        key: last.key.value,
        value: last.value.value,
        steps: steps.map(({ error, isChanged, name, record: made }) => ({
          name,
          outcome: error !== null ? "failed" : made === null ? "dropped" : isChanged ? "changed" : "unchanged",
          text: error ?? made?.value.value ?? "",
        })),
      };
    }),
  };
}
