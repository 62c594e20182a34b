// The settings that all converters with a Schema Registry have, under Confluent's names, and the registry client that is made from them.
import { atLeast, bool, high, int, list, low, medium, password, required, string } from "@blumfeld/core/model/settings";
import { RegistryClient, registryFromProperties } from "@blumfeld/registry/client";
import type { RecordPart } from "../api/conversion.ts";
import { definePluginSettings, pluginSetting, type SettingsOf } from "../api/settings.ts";

const topicStrategy = "io.confluent.kafka.serializers.subject.TopicNameStrategy";

export const registrySettings = definePluginSettings({
  "schema.registry.url": pluginSetting(
    list(required, high),
    "The address of the Schema Registry, or several of one registry. Default: the worker's `schema.registry.url`.",
  ),
  "auto.register.schemas": pluginSetting(
    bool(true, medium),
    "Whether new schemas are registered. If not, a schema that is not there is an error.",
  ),
  "use.latest.version": pluginSetting(
    bool(false, low),
    "Accepted only as false: a converter writes with the schema that the data has.",
  ),
  "normalize.schemas": pluginSetting(
    bool(false, medium),
    "Whether the registry ignores differences without a meaning.",
  ),
  "schemas.cache.config": pluginSetting(int(1000, low, atLeast(1)), "How many schemas are kept."),
  "basic.auth.credentials.source": pluginSetting(
    string("URL", medium),
    "Where the login is: URL (in the address), or USER_INFO (in `basic.auth.user.info`).",
  ),
  "basic.auth.user.info": pluginSetting(password("", medium), "The login, as `USER:PASSWORD`."),
  "schema.registry.basic.auth.user.info": pluginSetting(password("", medium), "An older name for the same."),
  "bearer.auth.token": pluginSetting(password("", medium), "A token in place of a login."),
  "key.subject.name.strategy": pluginSetting(string(topicStrategy, medium), "How the subjects of keys are named."),
  "value.subject.name.strategy": pluginSetting(string(topicStrategy, medium), "How the subjects of values are named."),
});

export type RegistryConverterSettings = SettingsOf<typeof registrySettings>;

export function registryClient(settings: RegistryConverterSettings): RegistryClient {
  const info = settings.get("basic.auth.user.info") || settings.get("schema.registry.basic.auth.user.info");
  const colon = info.indexOf(":");
  const login = info === "" ? undefined : { user: info.slice(0, colon), password: info.slice(colon + 1) };
  const token = settings.get("bearer.auth.token");
  const { tls } = registryFromProperties(
    new Map([...settings.unknown].filter(([name]) => name.startsWith("schema.registry.ssl."))),
  );
  return new RegistryClient({
    tls,
    url: settings.get("schema.registry.url"),
    ...(login === undefined ? {} : { login }),
    ...(token === "" ? {} : { token }),
  });
}

/** Returns the function that names the subject of a schema, by the configured subject name strategy. Throws if there is no such strategy. */
export function subjectNamer(
  settings: RegistryConverterSettings,
  part: RecordPart,
): (topic: string, recordName: string | null) => string {
  const setting = part === "key" ? "key.subject.name.strategy" : "value.subject.name.strategy";
  const strategy = settings.get(setting).replace(/^.*\./, "");
  const named = (recordName: string | null): string => {
    if (recordName !== null) return recordName;
    throw new Error(`${setting}=${strategy} needs a schema with a name, and this one has none`);
  };
  switch (strategy) {
    case "TopicNameStrategy":
      return (topic) => `${topic}-${part === "key" ? "key" : "value"}`;
    case "RecordNameStrategy":
      return (_, recordName) => named(recordName);
    case "TopicRecordNameStrategy":
      return (topic, recordName) => `${topic}-${named(recordName)}`;
    default:
      throw new Error(
        `${setting}=${strategy} is not one of TopicNameStrategy, RecordNameStrategy, TopicRecordNameStrategy; use one of these`,
      );
  }
}
