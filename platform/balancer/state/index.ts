// The balancer's topic and settings, through which commands and the console talk to it.
export * from "./read-state.ts";
export * from "./settings.ts";
export * from "./state.ts";
