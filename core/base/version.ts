// The version of all Blumfeld packages.
export const version = "0.6.0";

/** Where `npm run package` writes a package. No registry has the packages, so advice to install one names this file. */
export function tarballOf(packageName: string): string {
  return `CLONE/dist/packages/${packageName.replace("@", "").replace("/", "-")}-${version}.tgz`;
}
