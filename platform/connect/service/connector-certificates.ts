// Adds the certificates that a connector's configuration names to those whose ends the worker announces.
import { withPresentNames } from "@blumfeld/core/settings";
import { type CertificateWatch, storesNamedIn } from "@blumfeld/host/security";
import type { Config } from "../api/connector.ts";
import type { PluginTable } from "../plugins/plugin-table.ts";
import { connectorOf } from "../runtime/base/worker-parts.ts";
import { connectorPlaces } from "../validation/places-of.ts";

export function connectorCertificates(watch: CertificateWatch, plugins: PluginTable) {
  return (name: string, config: Config): (() => void) => {
    const plugin = connectorOf(plugins, config);
    // The owner's permission was checked for these files only.
    const mayRead = (path: string): boolean =>
      connectorPlaces(plugin, config).some((place) => place.kind === "file" && place.path === path);
    const stores = storesNamedIn(withPresentNames(plugin.settings, config), mayRead);
    return watch.addStores(`the connector ${name}`, stores, { connector: name });
  };
}
