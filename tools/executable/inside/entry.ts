// The entry point of the single-file executable.
import { main } from "@blumfeld/cli/main.ts";

void main();
