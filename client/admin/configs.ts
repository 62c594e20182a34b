// Describes and changes the configuration of topics, brokers, groups and client metrics, and lists the resources that have one.
import { groupBy } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import {
  type AdminCalls,
  type CallOptions,
  type ItemResult,
  itemError,
  orOlder,
  throwCode,
  throwRetriable,
} from "./calls.ts";
import { alterWholeConfigs } from "./older-configs.ts";

/** The types of resources that have a configuration, with their numbers in the protocol. */
export const configResourceTypes = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16, group: 32 } as const;
/** The types of resources that have a configuration. */
export type ConfigResourceType = keyof typeof configResourceTypes;

/** The places that a setting's value can come from, by their numbers in the protocol. */
const configSources = {
  1: "dynamic-topic",
  2: "dynamic-broker",
  3: "dynamic-default-broker",
  4: "static-broker",
  5: "default",
  6: "dynamic-broker-logger",
  7: "client-metrics",
  8: "group",
} as const;
/** Where a setting's value comes from. */
export type ConfigSource = (typeof configSources)[keyof typeof configSources] | "unknown";

const configTypes = [
  "unknown",
  "boolean",
  "string",
  "int",
  "short",
  "long",
  "double",
  "list",
  "class",
  "password",
] as const;
/** The type of a setting's value. */
export type ConfigType = (typeof configTypes)[number];

const operationNumbers = { set: 0, delete: 1, append: 2, subtract: 3 } as const;

/** A resource with a configuration: a topic, a broker, a group and so on. */
export interface ConfigResource {
  readonly type: ConfigResourceType;
  /** The resource's name: a topic, a broker's id ("" for the default of all brokers), a group, or a client metrics subscription. */
  readonly name: string;
}

/** One of the places where a setting's value is set. Of the places in `synonyms`, the first one takes effect. */
export interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: ConfigSource;
}

/** One setting with its value and the value's source. */
export interface ConfigEntry {
  readonly name: string;
  /** The setting's value. Null if there is none, or if the broker keeps it secret. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  readonly type: ConfigType;
  readonly documentation: string | null;
  /** Every place where the value is set, with the effective one first. */
  readonly synonyms: readonly ConfigSynonym[];
}

/** The configuration of one resource. */
export interface DescribedConfigs extends ConfigResource, ItemResult {
  readonly entries: readonly ConfigEntry[];
}

/** Which settings to return, and whether to add their documentation and all places where they are set (`synonyms`). */
export interface DescribeConfigsOptions extends CallOptions {
  /** The settings to return. Default: all. */
  readonly keys?: readonly string[];
  readonly includeSynonyms?: boolean;
  readonly includeDocumentation?: boolean;
}

/** A change to one setting. */
export interface ConfigChange {
  readonly name: string;
  readonly operation: keyof typeof operationNumbers;
  /** The value to set, or the list items to append or subtract. Leave it out if the operation is "delete". */
  readonly value?: string;
}

/** Changes to the configuration of one resource. */
export interface ConfigAlteration extends ConfigResource {
  readonly changes: readonly ConfigChange[];
}

/** A resource, and whether its configuration was changed. */
export interface AlteredConfigs extends ConfigResource, ItemResult {}

function sourceOf(number: number): ConfigSource {
  return (configSources as Readonly<Record<number, ConfigSource>>)[number] ?? "unknown";
}

function typeOf(number: number): ConfigResourceType {
  const found = Object.entries(configResourceTypes).find(([, value]) => value === number);
  return (found?.[0] ?? "topic") as ConfigResourceType;
}

/**
 * The id of the broker to ask for this resource's configuration, if the resource is a broker: only the broker itself knows its own configuration. Null: any
 * broker can answer.
 */
function brokerOf(resource: ConfigResource): number | null {
  const isBroker = resource.type === "broker" || resource.type === "brokerLogger";
  return isBroker && resource.name !== "" ? Number(resource.name) : null;
}

/** Describes the configuration of these resources. Resolves with the results in the order of `resources`. */
export async function describeConfigs(
  calls: AdminCalls,
  resources: readonly ConfigResource[],
  options: DescribeConfigsOptions,
): Promise<DescribedConfigs[]> {
  await calls.learnBrokers(options);
  const described = await Promise.all(
    [...groupBy(resources, brokerOf)].map(async ([broker, asked]) => {
      const body = {
        resources: asked.map(({ type, name }) => ({
          resourceType: configResourceTypes[type],
          resourceName: name,
          configurationKeys: options.keys ?? null,
        })),
        includeSynonyms: options.includeSynonyms ?? false,
        includeDocumentation: options.includeDocumentation ?? false,
      };
      const answer =
        broker === null
          ? await calls.any(ApiKey.DescribeConfigs, body, options)
          : await calls.broker(broker, ApiKey.DescribeConfigs, body, options);
      return answer.results.map((result) => ({
        type: typeOf(result.resourceType),
        name: result.resourceName,
        error: itemError(
          result.errorCode,
          `${typeOf(result.resourceType)} ${result.resourceName}`,
          result.errorMessage,
        ),
        entries: result.configs.map((config) => ({
          name: config.name,
          value: config.value,
          source: sourceOf(config.configSource),
          isReadOnly: config.readOnly,
          isSensitive: config.isSensitive,
          type: configTypes[config.configType] ?? "unknown",
          documentation: config.documentation,
          synonyms: config.synonyms.map(({ name, value, source }) => ({ name, value, source: sourceOf(source) })),
        })),
      }));
    }),
  );
  const all = new Map(described.flat().map((one) => [`${one.type} ${one.name}`, one]));
  return resources.map(({ type, name }) => all.get(`${type} ${name}`)!);
}

/** Changes the named settings and leaves the others as they are (KIP-339). */
export async function alterConfigs(
  calls: AdminCalls,
  alterations: readonly ConfigAlteration[],
  options: CallOptions & { readonly validateOnly?: boolean },
): Promise<AlteredConfigs[]> {
  await calls.learnBrokers(options);
  const altered = await Promise.all(
    [...groupBy(alterations, brokerOf)].map(async ([broker, asked]) => {
      const body = {
        resources: asked.map(({ type, name, changes }) => ({
          resourceType: configResourceTypes[type],
          resourceName: name,
          configs: changes.map((change) => ({
            name: change.name,
            configOperation: operationNumbers[change.operation],
            value: change.operation === "delete" ? null : (change.value ?? null),
          })),
        })),
        validateOnly: options.validateOnly ?? false,
      };
      const check = (answer: { readonly responses: readonly { readonly errorCode: number }[] }): void =>
        throwRetriable(
          answer.responses.map(({ errorCode }) => errorCode),
          "IncrementalAlterConfigs",
        );
      const alter = async (): Promise<AlteredConfigs[]> => {
        const answer =
          broker === null
            ? await calls.controller(ApiKey.IncrementalAlterConfigs, body, options, check)
            : await calls.broker(broker, ApiKey.IncrementalAlterConfigs, body, options, check);
        return answer.responses.map((result) => ({
          type: typeOf(result.resourceType),
          name: result.resourceName,
          error: itemError(
            result.errorCode,
            `${typeOf(result.resourceType)} ${result.resourceName}`,
            result.errorMessage,
          ),
        }));
      };
      return orOlder(alter, () => alterWholeConfigs(calls, broker, asked, options));
    }),
  );
  return altered.flat();
}

/**
 * Lists resources by type: all topics and brokers, and those groups and client metrics subscriptions that have settings of their own. Brokers before Kafka 4.1
 * list only client metrics.
 */
export async function listConfigResources(
  calls: AdminCalls,
  types: readonly ConfigResourceType[],
  options: CallOptions,
): Promise<ConfigResource[]> {
  const body = { resourceTypes: types.map((type) => configResourceTypes[type]) };
  const answer = await calls.any(ApiKey.ListConfigResources, body, options, (all) =>
    throwCode(all.errorCode, "ListConfigResources"),
  );
  return answer.configResources.map(({ resourceType, resourceName }) => ({
    type: typeOf(resourceType),
    name: resourceName,
  }));
}
