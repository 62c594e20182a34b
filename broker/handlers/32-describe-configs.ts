// DescribeConfigs v1–4: settings of topics, brokers, the cluster (empty broker name), broker loggers, groups and client metrics, from this node's metadata and
// settings. Secrets are always null. v3+ has documentation for topics, groups and client metrics, but not for brokers.
import { clientMetricsDefaults, clientMetricsListNames, configResourceType } from "@blumfeld/core/controller";
import { growthSetting, hiddenSettings, tableSetting, tableSettings, topicNameProblem } from "@blumfeld/core/model";
import {
  type BrokerSettings,
  type DescribedSetting,
  describedGroupNames,
  describedTopicNames,
  describeGroupSetting,
  describeTopicSetting,
  settingSource,
  settingTypeCode,
} from "@blumfeld/core/model/settings";
import {
  type ApiKey,
  type DescribeConfigsResponseInit,
  ErrorCode,
  errorOf,
  type RequestOf,
} from "@blumfeld/core/protocol";
import type { BrokerLoggers } from "@blumfeld/host/logging";
import type { Handler, RequestContext } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType, unnoted } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { settingDocumentation } from "./setting-documentation.ts";

type Parts = Pick<BrokerParts, "authorizer" | "metadata" | "cluster" | "config">;
type Context = RequestContext<typeof ApiKey.DescribeConfigs>;
type Resource = RequestOf<typeof ApiKey.DescribeConfigs>["resources"][number];
type Result = DescribeConfigsResponseInit["results"][number];
type Config = Result["configs"][number];
type Found = readonly DescribedSetting[] | { readonly errorCode: ErrorCode; readonly errorMessage: string };

export function createDescribeConfigsHandler(
  parts: Parts,
  loggers: BrokerLoggers,
): Handler<typeof ApiKey.DescribeConfigs> {
  return (request, context) => {
    const inherited = new InheritedSettings(parts.cluster.settings);
    const configOf = describedConfigs(request);
    return {
      throttleTimeMs: 0,
      results: request.resources.map((resource) => {
        const found = authorizationFailure(parts, context, resource) ?? settingsOf(parts, loggers, resource, inherited);
        return resultOf(resource, found, configOf);
      }),
    };
  };
}

function resultOf(resource: Resource, found: Found, configOf: (setting: DescribedSetting) => Config): Result {
  const { configurationKeys, resourceName, resourceType } = resource;
  if ("errorCode" in found) return { ...found, resourceType, resourceName, configs: [] };
  const configs = found.filter(({ name }) => isAsked(configurationKeys, name)).map(configOf);
  return { errorCode: ErrorCode.NONE, errorMessage: "", resourceType, resourceName, configs };
}

const isAsked = (keys: readonly string[] | null, name: string): boolean =>
  keys === null || keys.length === 0 ? !hiddenSettings.includes(name) : keys.includes(name);

/** Returns a function that converts a setting to the form that it has in the response. Many topics share an inherited setting, which is converted only once. */
function describedConfigs({
  includeDocumentation,
  includeSynonyms,
}: RequestOf<typeof ApiKey.DescribeConfigs>): (setting: DescribedSetting) => Config {
  const known = new Map<DescribedSetting, Config>();
  return (setting) => {
    let config = known.get(setting);
    if (config === undefined) {
      const { isReadOnly, isSensitive, name, source, synonyms, type, value } = setting;
      config = {
        name,
        value,
        readOnly: isReadOnly,
        configSource: source,
        isSensitive,
        synonyms: includeSynonyms ? synonyms : [],
        configType: type === null ? 0 : settingTypeCode[type],
        documentation: includeDocumentation ? settingDocumentation(name) : null,
      };
      known.set(setting, config);
    }
    return config;
  };
}

/**
 * The settings that topics without a value of their own inherit from the brokers. They are the same for all topics of a request, so each is looked up only
 * once: tools ask for thousands of topics at a time.
 */
class InheritedSettings {
  readonly #broker: BrokerSettings;
  readonly #names = describedTopicNames(nothing);
  readonly #settings = new Map<string, DescribedSetting>();

  constructor(broker: BrokerSettings) {
    this.#broker = broker;
  }

  /**
   * Describes the settings of a topic. `own`: the topic's own values, which override the inherited ones. `keys`: the names of the requested settings; null or
   * empty: all.
   */
  describe(own: ReadonlyMap<string, string>, keys: readonly string[] | null): DescribedSetting[] {
    const names = own.size === 0 ? this.#names : describedTopicNames(own);
    return names
      .filter((name) => isAsked(keys, name))
      .map((name) => (own.has(name) ? describeTopicSetting(this.#broker, own, name)! : this.#inherited(name)));
  }

  #inherited(name: string): DescribedSetting {
    let setting = this.#settings.get(name);
    if (setting === undefined) {
      setting = describeTopicSetting(this.#broker, nothing, name)!;
      this.#settings.set(name, setting);
    }
    return setting;
  }
}

const nothing: ReadonlyMap<string, string> = new Map();

function failure(errorCode: ErrorCode, errorMessage: string = errorOf(errorCode).message): Found {
  return { errorCode, errorMessage };
}

/** A table's definition and a topic's growth are needed to understand its records, so they have the records' permissions. */
function isAboutUsableRecords({ authorizer }: Parts, context: Context, resource: Resource): boolean {
  const keys = resource.configurationKeys ?? [];
  const isAboutTable = keys.includes(tableSetting) && keys.every((key) => tableSettings.includes(key));
  if (!isAboutTable && keys.join() !== growthSetting) return false;
  return [AclOperation.Read, AclOperation.Write].some((operation) =>
    unnoted(authorizer).authorize(context, operation, ResourceType.Topic, resource.resourceName),
  );
}

function authorizationFailure(parts: Parts, context: Context, resource: Resource): Found | null {
  const { resourceName, resourceType } = resource;
  const may = (type: ResourceType, name: string): boolean =>
    parts.authorizer.authorize(context, AclOperation.DescribeConfigs, type, name);
  switch (resourceType) {
    case configResourceType.topic:
      if (isAboutUsableRecords(parts, context, resource)) return null;
      return may(ResourceType.Topic, resourceName) ? null : failure(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    case configResourceType.group:
      return may(ResourceType.Group, resourceName) ? null : failure(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    default:
      return may(ResourceType.Cluster, clusterResourceName) ? null : failure(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  }
}

function settingsOf(parts: Parts, loggers: BrokerLoggers, resource: Resource, inherited: InheritedSettings): Found {
  const { configurationKeys: asked, resourceName: name, resourceType } = resource;
  const { settings } = parts.cluster;
  const { image } = parts.metadata;
  const own = image.configs.of(resourceType, name);
  switch (resourceType) {
    case configResourceType.topic:
      if (image.topics.get(name) !== undefined) return inherited.describe(own, asked);
      return topicNameProblem(name) === null
        ? failure(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "")
        : failure(ErrorCode.INVALID_TOPIC_EXCEPTION);
    case configResourceType.broker:
      if (name === "") return settings.describeCluster();
      if (name !== String(parts.config.nodeId)) return otherBroker(parts, name);
      return settings
        .describedNames(asked ?? [])
        .filter((each) => isAsked(asked, each))
        .map((each) => settings.describe(each)!);
    case configResourceType.brokerLogger:
      if (name !== String(parts.config.nodeId)) return otherBroker(parts, name);
      return [...loggers.levels()].map(([logger, level]) => describedLogger(logger, level));
    case configResourceType.group:
      if (name === "") return failure(ErrorCode.INVALID_REQUEST, "Group name must not be empty");
      return describedGroupNames(own).map((each) => describeGroupSetting(settings, own, each)!);
    case configResourceType.clientMetrics:
      if (name === "") return failure(ErrorCode.INVALID_REQUEST, "Client metrics subscription name must not be empty");
      return [...clientMetricsDefaults.keys()].map((each) => describedClientMetric(own, each));
    default:
      return failure(ErrorCode.INVALID_REQUEST, `Resources of type ${resourceType} have no settings.`);
  }
}

function otherBroker(parts: Parts, name: string): Found {
  const message = `This is broker ${parts.config.nodeId}: send requests for ${name} to that broker. This broker responds for its own id and the empty name.`;
  return failure(ErrorCode.INVALID_REQUEST, message);
}

function describedLogger(name: string, level: string): DescribedSetting {
  const source = settingSource.dynamicBrokerLogger;
  return { name, value: level, source, isSensitive: false, isReadOnly: false, type: null, synonyms: [] };
}

function describedClientMetric(own: ReadonlyMap<string, string>, name: string): DescribedSetting {
  const value = own.get(name) ?? clientMetricsDefaults.get(name)!;
  const source = own.has(name) ? settingSource.clientMetrics : settingSource.default;
  const type = clientMetricsListNames.has(name) ? "LIST" : "INT";
  const synonyms = [{ name, value, source }];
  return { name, value, source, isSensitive: false, isReadOnly: false, type, synonyms };
}
