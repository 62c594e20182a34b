// Creates the validator that checks produced records by the schemas of a Schema Registry. Takes the registry's address and login from the node's settings.
// Starts no thread and connects to nothing until a topic demands the check.
import type { Clock, Logger, Meter, Timers } from "@blumfeld/core/base";
import { type BrokerSettings, userInfoFrom, userInfoNextStep } from "@blumfeld/core/model/settings";
import { tlsForClient } from "@blumfeld/host/security";
import { StartRefused } from "./base/start-refused.ts";
import type { RegistryAddress } from "./schema-validation/messages.ts";
import { type RegistrySource, ThreadedValidator } from "./schema-validation/threaded-validator.ts";

export interface ValidationParts {
  readonly settings: BrokerSettings;
  /** Returns the address of a Schema Registry that is started beside the broker, or null until that registry is ready. Undefined if none is started. */
  readonly schemaRegistryUrl?: (() => string | null) | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

/** Creates the validator that checks records by the schemas of a Schema Registry. Throws StartRefused if the settings for the registry cannot be used. */
export function schemaValidatorFrom(parts: ValidationParts): ThreadedValidator {
  return new ThreadedValidator({ ...parts, registry: registrySourceFrom(parts) });
}

function registrySourceFrom(parts: ValidationParts): RegistrySource {
  const { schemaRegistryUrl, settings } = parts;
  const own = settings.get("confluent.schema.registry.url");
  const urlNow = own === null ? schemaRegistryUrl : () => own;
  if (urlNow === undefined) return () => "unknown";
  const access = { login: loginFrom(settings), tls: tlsFrom(parts) };
  let address: RegistryAddress | null = null;
  return () => {
    const url = urlNow();
    if (url === null) return "starting";
    if (address?.url !== url) address = { ...access, url };
    return address;
  };
}

function loginFrom(settings: BrokerSettings): RegistryAddress["login"] {
  const user = settings.get("confluent.basic.auth.user.info");
  if (user === null || settings.get("confluent.basic.auth.credentials.source") === "URL") return undefined;
  const login = userInfoFrom(user);
  if (login === null)
    throw new StartRefused("unsupported", "confluent.basic.auth.user.info has no colon", userInfoNextStep);
  return login;
}

function tlsFrom({ clock, logger, settings }: ValidationParts): RegistryAddress["tls"] {
  const location = settings.get("confluent.schema.registry.ssl.truststore.location");
  if (location === null) return undefined;
  const password = settings.get("confluent.schema.registry.ssl.truststore.password");
  const options = {
    settings: {
      "ssl.truststore.location": location,
      ...(password === null ? {} : { "ssl.truststore.password": password }),
    },
  };
  const tls = tlsForClient(options, { clock, logger, what: "the check of records by their schemas" });
  if (typeof tls === "function") return options;
  throw new StartRefused("unsupported", `confluent.schema.registry.${tls.setting} ${tls.problem}`, tls.nextStep);
}
