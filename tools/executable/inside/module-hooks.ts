// Lets Node.js import the ES modules in the executable. A user's modules, such as plug-ins, load from the disk as usual.
import type { LoadHook, ResolveHook } from "node:module";
import { getAsset } from "node:sea";
import { pathToFileURL } from "node:url";

/** The modules are named as if the executable were a folder, so no file on the disk can have such a URL. */
export const modulesUrl = `${pathToFileURL(process.execPath).href}/`;

export const resolve: ResolveHook = (specifier, context, next) => {
  const isSibling = specifier.startsWith("./") && context.parentURL?.startsWith(modulesUrl) === true;
  const url = isSibling ? modulesUrl + specifier.slice(2) : specifier;
  return url.startsWith(modulesUrl) ? { url, format: "module", shortCircuit: true } : next(specifier, context);
};

export const load: LoadHook = (url, context, next) => {
  if (!url.startsWith(modulesUrl)) return next(url, context);
  return { format: "module", source: getAsset(url.slice(modulesUrl.length), "utf8"), shortCircuit: true };
};
