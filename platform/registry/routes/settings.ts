// The registry's routes /config, /mode and /contexts, which show and change how a subject, a context or the whole registry behaves.
import { deleteContext } from "../decisions/delete.ts";
import { configInScope, modeInScope } from "../decisions/registry.ts";
import { changeConfig, changeMode, deleteConfig, deleteMode } from "../decisions/settings.ts";
import { refusals } from "../refusals.ts";
import { defaultContext, normalContext } from "../state/subject.ts";
import { type Call, everything } from "./call.ts";
import { type Route, reading, writing } from "./route.ts";

function scopeConfig(call: Call): unknown {
  const { registry, scope } = call;
  return configInScope(registry, scope);
}

function subjectConfig(call: Call): unknown {
  const { registry, subject } = call;
  if (call.flag("defaultToGlobal")) return configInScope(registry, subject);
  const config = registry.state.configOf(subject);
  if (config === null) throw refusals.noCompatibility(subject);
  return config;
}

function subjectMode(call: Call): unknown {
  const { registry, subject } = call;
  if (call.flag("defaultToGlobal")) return { mode: modeInScope(registry, subject) };
  const mode = registry.state.modeOf(subject);
  if (mode === null) throw refusals.noMode(subject);
  return { mode };
}

const force = (call: Call) => ({ isForced: call.flag("force") });

export const settingRoutes: readonly Route[] = [
  reading("GET", "/config", scopeConfig),
  writing("PUT", "/config", "configure", (call) => changeConfig(call.registry, call.scope, call.body)),
  writing("DELETE", "/config", "configure", (call) => deleteConfig(call.registry, call.scope)),
  reading("GET", "/config/:subject", subjectConfig),
  writing("PUT", "/config/:subject", "configure", (call) => changeConfig(call.registry, call.subject, call.body)),
  writing("DELETE", "/config/:subject", "configure", (call) => deleteConfig(call.registry, call.subject)),

  reading("GET", "/mode", (call) => ({ mode: modeInScope(call.registry, call.scope) })),
  writing("PUT", "/mode", "configure", (call) => changeMode(call.registry, call.scope, call.body, force(call))),
  writing("DELETE", "/mode", "configure", (call) =>
    deleteMode(call.registry, call.scope, { isRecursive: call.flag("recursive") }),
  ),
  reading("GET", "/mode/:subject", subjectMode),
  writing("PUT", "/mode/:subject", "configure", (call) =>
    changeMode(call.registry, call.subject, call.body, force(call)),
  ),
  writing("DELETE", "/mode/:subject", "configure", (call) =>
    deleteMode(call.registry, call.subject, { isRecursive: call.flag("recursive") }),
  ),

  reading("GET", "/contexts", (call) => {
    const prefix = call.text("contextPrefix") ?? "";
    const { state } = call.registry;
    const isShown = (name: string): boolean =>
      name === defaultContext || call.shown === everything || state.subjectsOf(name).some(call.shown.subject);
    return call.page(state.contextNames().filter((name) => name.startsWith(prefix) && isShown(name)));
  }),
  writing("DELETE", "/contexts/:name", "configure", (call) =>
    deleteContext(call.registry, normalContext(call.param("name"))),
  ),
];
