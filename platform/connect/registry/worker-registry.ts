// The worker's Schema Registry, for converters that name none or the same one.
import { registryFromProperties } from "@blumfeld/registry/client";
import type { Config } from "../api/connector.ts";
import type { Converter } from "../api/conversion.ts";

export const urlSetting = "schema.registry.url";
export const loginSettings = ["basic.auth.user.info", "schema.registry.basic.auth.user.info", "bearer.auth.token"];

/**
 * Adds the address of the worker's registry, its certificates and the worker's login to the settings of a converter,
 * which begin with `prefix`. What the converter sets itself stays. A converter that names another registry gets
 * nothing, so the worker's login is sent nowhere else.
 */
export function withWorkerRegistry(plugin: Converter, config: Config, prefix: string, worker: Config): Config {
  const url = worker[urlSetting] ?? "";
  const named = config[prefix + urlSetting]?.trim() || url;
  if (url === "" || named !== url || !Object.hasOwn(plugin.settings, urlSetting)) return config;
  const hasLogin = loginSettings.some((name) => config[prefix + name]);
  const { login, token } = hasLogin ? {} : registryFromProperties(worker);
  const added = Object.entries({
    ...Object.fromEntries(Object.entries(worker).filter(([name]) => name.startsWith("schema.registry.ssl."))),
    ...(login === undefined ? {} : { "basic.auth.user.info": `${login.user}:${login.password}` }),
    ...(typeof token === "string" ? { "bearer.auth.token": token } : {}),
  });
  return {
    ...Object.fromEntries(added.map(([name, value]) => [prefix + name, value])),
    ...config,
    [prefix + urlSetting]: url,
  };
}
