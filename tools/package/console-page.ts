// Loads the console's page as a browser would, for the checks of the packages.

/** Fetches the page and the files that it names. Returns their media types. Throws if one is missing or empty. */
export async function consolePageFiles(url: string): Promise<string[]> {
  const types = new Set<string>();
  const load = async (address: URL): Promise<string> => {
    const response = await fetch(address);
    const text = await response.text();
    if (!response.ok || text === "") throw new Error(`${address} answered ${response.status}: ${text}`);
    types.add(response.headers.get("content-type")!.split(";")[0]!);
    return text;
  };
  const page = await load(new URL(url));
  for (const [, path] of page.matchAll(/ (?:src|href)="([^"]+\.(?:js|css))"/g)) await load(new URL(path!, url));
  return [...types];
}
