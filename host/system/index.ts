// The rules in which Linux, macOS and Windows differ.
export { fittedName, foldedName, isUsableName, nameBytesMax, percentEscaped, usableName } from "./file-names.ts";
export { type FileRules, fileRulesOf } from "./file-rules.ts";
export * from "./process-rules.ts";
export * from "./program-rules.ts";
export * from "./shell-rules.ts";
