// Keeps the writers of a copied cluster away from the original's catalog, whose address their settings may still name.
import { RestCatalog } from "@blumfeld/catalog/client";
import { formerUrlsProperty } from "@blumfeld/catalog/stores";
import type { Config, SinkWorker } from "@blumfeld/connect";
import { callHttp, HttpClient, HttpFailure, type HttpFetch } from "@blumfeld/host/http";
import { LakeUnavailable, TableProblem } from "@blumfeld/iceberg";
import { tlsFrom } from "../base/tls.ts";

type HomeCatalog = NonNullable<ReturnType<SinkWorker["catalog"]>>;

const probeMsMax = 10_000;

/** Writes a URL so that two spellings of one address are equal. */
export const normalizedAddress = (url: string): string =>
  url.replace("//localhost:", "//127.0.0.1:").replace(/\/+$/, "");

/** Returns the address of the worker's catalog if that is a copy of the named one, and otherwise the named address. */
export async function writersCatalogUrl(named: string, home: HomeCatalog, config: Config): Promise<string> {
  const address = normalizedAddress(named);
  // Blumfeld's catalogs have no path.
  if (address === normalizedAddress(home.url) || /\/\/.*\//.test(address)) return named;
  try {
    return (await formerUrlsOf(home)).includes(address) ? home.url : named;
  } catch (error) {
    // A user whom the worker's catalog refuses has no tables in it.
    if (error instanceof TableProblem) return named;
    if (error instanceof LakeUnavailable && (await isOtherProduct(named, config))) return named;
    throw error;
  }
}

async function formerUrlsOf(home: HomeCatalog): Promise<string[]> {
  const tls = tlsFrom(home.truststore ? { "ssl.truststore.location": home.truststore } : {}, "");
  const client = new HttpClient({ tls: () => tls });
  const properties = await new RestCatalog({ uri: home.url }, fetchAs(home, client))
    .properties()
    .finally(() => client.close());
  return (properties[formerUrlsProperty] ?? "").split(",").map(normalizedAddress);
}

/** Sends requests with the login that the worker's catalog gets, if that catalog is given. */
export const fetchAs =
  (home: HomeCatalog | null, client: HttpClient): HttpFetch =>
  async (url, init) => {
    const authorization = await home?.authorization();
    return client.fetch(url, authorization ? { ...init, headers: { ...init.headers, authorization } } : init);
  };

/** Whether a catalog lacks the route with its cluster's id. Its writers need not wait for the worker's catalog. */
async function isOtherProduct(url: string, config: Config): Promise<boolean> {
  const tls = tlsFrom(config, "iceberg.catalog.");
  const client = new HttpClient({ tls: () => tls });
  try {
    const options = { fetch: fetchAs(null, client), redirect: "manual", timeoutMs: probeMsMax } as const;
    return [400, 404].includes((await callHttp(`${url.replace(/\/+$/, "")}/v1/metadata/id`, options)).status);
  } catch (error) {
    if (error instanceof HttpFailure) return false;
    throw error;
  } finally {
    client.close();
  }
}
