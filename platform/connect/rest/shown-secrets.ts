// Hides a connector's secrets from everybody but its owner, and handles configurations that come back with hidden values.
import { hiddenSecret, withoutUrlSecrets } from "@blumfeld/core/base";
import { HttpError } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import { passwordsOf } from "../rights/connector-rights.ts";
import { isSecretSetting, secretsOf } from "../runtime/config/secrets.ts";
import type { PluginLibrary } from "../service/parts.ts";
import type { Viewer } from "./viewer.ts";

/** How a connector is shown to one user. */
export interface Shown {
  /** The configuration of the connector or of one of its tasks. */
  config(config: Config): Config;
  /** A trace, a notice or a line of the log. */
  text(text: string): string;
}

const unchanged: Shown = { config: (config) => config, text: (text) => text };

const hiddenText = "The text is hidden, because it may quote records that you may not read.";

export function shownTo(viewer: Viewer, plugins: PluginLibrary, entry: ConnectorEntry | undefined): Shown {
  const { rights } = viewer;
  if (rights.name === null || entry === undefined) return unchanged;
  if (entry.owner === null ? rights.isAdministrator : entry.owner.name === rights.name) return unchanged;
  const passwords = passwordsOf(plugins, entry.config);
  const { hide } = secretsOf(entry.config, (name) => passwords.has(name));
  return {
    text: (text) => (viewer.seesRecordsOf(entry) ? withoutUrlSecrets(hide(text)) : hiddenText),
    // A connector may have copied a secret into another setting of its tasks.
    config: (config) =>
      mapped(withoutSecrets(plugins, config), (name, value) =>
        config[name] === entry.config[name] ? value : hide(value),
      ),
  };
}

/** A placeholder says where a secret is, so it is shown. */
function withoutSecrets(plugins: PluginLibrary, config: Config): Config {
  const passwords = passwordsOf(plugins, config);
  return mapped(config, (name, value) => {
    if (value === "" || /^\$\{[\w.-]+:[\w./\\:-]+\}$/.test(value)) return value;
    return passwords.has(name) || isSecretSetting(name, value) ? hiddenSecret : withoutUrlSecrets(value);
  });
}

const mapped = (config: Config, change: (name: string, value: string) => string): Config =>
  Object.fromEntries(Object.entries(config).map(([name, value]) => [name, change(name, value)]));

/** Refuses a configuration that has a hidden value, which nothing can replace. */
export function refuseHidden(plugins: PluginLibrary, config: Config): void {
  const shown = withoutSecrets(
    plugins,
    mapped(config, (_, value) => value.replaceAll(hiddenSecret, "x")),
  );
  const names = Object.keys(config).filter(
    (name) => config[name]!.includes(hiddenSecret) && shown[name]!.includes(hiddenSecret),
  );
  if (names.length > 0)
    throw new HttpError(400, `${names.join(", ")}: ${hiddenSecret} stands for a hidden secret; send the real value`);
}

export interface SecretChange {
  readonly stored: Config;
  /** The settings that the request has. Those of a PATCH are only a part of the new configuration. */
  readonly sent: Readonly<Record<string, string | null>>;
  /** Who changes the configuration. `other`: a user who becomes its owner by that. */
  readonly by: "owner" | "administrator" | "other";
}

/** The words in the names of settings that decide where a secret is sent, and who can read it on the way. */
const aboutDestination =
  /(^|[._-])(class|urls?|uris?|hosts?|hostname|port|servers|endpoint|proxy|region|bucket|ssl\w*|tls\w*|security|converter$)($|[._-])/i;

/**
 * Returns the new configuration with the stored secrets in place of hidden values. Refuses with 400 if a stored secret
 * would pass to another owner, or to a destination that was chosen without knowing it.
 */
export function withStoredSecrets(plugins: PluginLibrary, wanted: Config, { by, sent, stored }: SecretChange): Config {
  const shown = withoutSecrets(plugins, stored);
  const secrets = Object.keys(stored).filter((name) => shown[name] !== stored[name]);
  const hidden = secrets.filter((name) => wanted[name] === shown[name]);
  const omitted = by === "owner" ? [] : secrets.filter((name) => sent[name] === undefined && name in wanted);
  const config = mapped(wanted, (name, value) => (hidden.includes(name) ? stored[name]! : value));
  const kept = [...hidden, ...omitted].join(", ");
  if (kept === "") return config;
  if (by === "other")
    throw new HttpError(400, `A change makes you the connector's owner, without its secrets; send your own: ${kept}`);
  const hosts = plugins.placesOf(config).flatMap(({ kind, setting }) => (kind === "host" ? setting : []));
  const changed = Object.keys({ ...stored, ...config }).filter(
    (name) => stored[name] !== config[name] && (hosts.includes(name) || aboutDestination.test(name)),
  );
  if (changed.length === 0) return config;
  throw new HttpError(400, `Stored secrets are not kept when ${changed.join(", ")} changes; send them again: ${kept}`);
}
