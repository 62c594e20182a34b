// The blum command as a library: its main function, and the parts that programs need to add commands of their own.
export type { CliIo } from "@blumfeld/terminal/io";
export { main, runBlum } from "./main.ts";
