// The script that Node.js runs first in the executable. The command's ES modules are assets, which are read and parsed
// only when they are imported.
import nodeModule from "node:module";
import { getAsset } from "node:sea";
import { load, modulesUrl, resolve } from "./module-hooks.ts";

type Command = typeof import("@blumfeld/cli/main.ts");

async function loadCommand(): Promise<Command> {
  const url = `${modulesUrl}blum.mjs`;
  const { registerHooks } = nodeModule as { registerHooks?: (hooks: object) => void };
  if (registerHooks !== undefined) {
    registerHooks({ load, resolve });
    // In newer versions of Node.js, this script's own `import()` finds only built-in modules.
    return nodeModule.createRequire(process.execPath)(url);
  }
  // Before Node.js 22.15, hooks run only in a thread of their own.
  nodeModule.register(`data:text/javascript,${encodeURIComponent(getAsset("module-hooks.mjs", "utf8"))}`);
  return import(url);
}

void loadCommand().then(({ main }) => main());
