// Lets the converters of a connector that has an owner reach the worker's Schema Registry as that owner.
import { commaList } from "@blumfeld/core/base";
import { basicAuthorization, callHttp } from "@blumfeld/host/http";
import { fetchWith, RegistryCallError, registryFromProperties } from "@blumfeld/registry/client";
import type { Config } from "../api/connector.ts";
import type { ConverterUse } from "../api/conversion.ts";
import { percentDecoded } from "../data/percent-decoded.ts";
import { withoutPrefix } from "../plugins/plugin-settings.ts";
import { loginSettings, urlSetting } from "../registry/worker-registry.ts";

/** A connector's owner at the Schema Registry. */
export interface RegistryUser {
  readonly isAdministrator: boolean;
  /** The header `Authorization` by which Blumfeld's registry recognises the owner. It changes from time to time. */
  authorization(): Promise<string>;
}

/** The settings of a converter that say who it is. */
const aboutLogin = /^(schema\.registry\.)?(basic\.auth\.|bearer\.auth\.|sasl\.|request\.header\.|ssl\.key)/;
const loginInUrl = /(?<=^|,|\/\/)[^/,]*@/g;

/**
 * Replaces the worker's login in a converter's settings by that of the connector's owner. `all` is the result of
 * `withWorkerRegistry`, and `own` is what the connector has set itself.
 */
export function withOwnerRegistry(
  all: Config,
  own: Config,
  prefix: string,
  user: RegistryUser,
): { readonly config: Config } & Pick<ConverterUse, "registryAuthorization"> {
  const settings = withoutPrefix(all, prefix);
  const written = withoutPrefix(own, prefix);
  const url = settings[urlSetting] ?? "";
  const logins = Object.keys(settings).filter((name) => aboutLogin.test(name) && written[name] === undefined);
  const bareUrl = written[urlSetting]?.trim() === url ? url : url.replace(loginInUrl, "");
  // The converter has nothing of the worker: it has another registry or its own login, or the registry asks for none.
  if (url === "" || (logins.length === 0 && bareUrl === url)) return { config: all };
  // The connector has a login of its own, or could read the owner's on its way.
  const isOwnWay = Object.keys(written).some(
    (name) => written[name] && (aboutWay.test(name) || (/(^|\.)ssl\./.test(name) && !user.isAdministrator)),
  );
  const isRemoved = (name: string): boolean =>
    name.startsWith(prefix) &&
    logins.includes(name.slice(prefix.length)) &&
    !(user.isAdministrator && /ssl\./.test(name));
  const config = {
    ...Object.fromEntries(Object.entries(all).filter(([name]) => !isRemoved(name))),
    [prefix + urlSetting]: bareUrl,
  };
  if (isOwnWay) return { config };
  let isOurs: boolean | null = null;
  const registryAuthorization = async (): Promise<string> => {
    isOurs ??= await isBlumfeld(bareUrl, settings);
    // The record is not at fault if the owner has been deleted, so the error must not let the task skip it.
    if (isOurs)
      return user.authorization().catch((error: Error) => Promise.reject(new RegistryCallError(error.message)));
    if (user.isAdministrator) return workerAuthorization(settings);
    throw new RegistryCallError(`the Schema Registry at ${bareUrl} cannot recognise the connector's owner`, {
      isFinal: true,
      nextStep: `give the converter a login of its own in ${prefix}basic.auth.user.info`,
    });
  };
  return { config, registryAuthorization };
}

const aboutWay = /(user\.info|bearer\.auth\.token|jaas\.config|proxy\.host|header\.authorization)$/i;
const probeMsMax = 10_000;

/** Only our services answer `GET /live` like this. An owner's token opens the cluster, so no other registry gets it. */
async function isBlumfeld(urls: string, settings: Config): Promise<boolean> {
  const ssl = Object.entries(settings).flatMap(([name, value]): [string, string][] =>
    /^(schema\.registry\.)?ssl\./.test(name) ? [[name.replace(/^ssl\./, "schema.registry.ssl."), value]] : [],
  );
  const { tls } = registryFromProperties(new Map(ssl));
  const fetch = fetchWith(tls);
  const ask = async (url: string): Promise<boolean> => {
    const base = (/^https?:/.test(url) ? url : `http://${url}`).replace(/(\/contexts\/[^/]*)?\/*$/, "");
    const response = await callHttp(`${base}/live`, { fetch, timeoutMs: probeMsMax });
    if (response.status >= 500) throw new Error(`HTTP status ${response.status}`);
    return response.text() === "ok\n";
  };
  return Promise.any(commaList(urls).map(ask)).catch(({ errors }: AggregateError) => {
    throw new RegistryCallError(`no response from the Schema Registry at ${urls}: ${errors[0].message}`);
  });
}

function workerAuthorization(settings: Config): string {
  const [info = "", older = "", token = ""] = loginSettings.map((name) => settings[name]);
  if (token !== "") return `Bearer ${token}`;
  const inUrl = percentDecoded(settings[urlSetting]!.match(loginInUrl)?.[0].slice(0, -1) ?? "");
  const { login } = info || older || inUrl ? {} : registryFromProperties(settings);
  const text = login === undefined ? info || older || inUrl : `${login.user}:${login.password}`;
  return text === "" ? "" : basicAuthorization(text);
}
