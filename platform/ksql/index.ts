// ksqlDB's language and REST API, on Streams.
import { type RunningService, type ServiceOptions, startService } from "@blumfeld/service";
import { ksqlService } from "./server/ksql-service.ts";

export { errorText, SqlError } from "./base/errors.ts";
export { builtInFunctions, type Functions, functionsWith } from "./functions/index.ts";
export { functionsIn } from "./server/user-modules.ts";
export { ksqlService };

/** Starts a ksqlDB server in this process. Resolves when it takes statements. */
export function startKsql(options: ServiceOptions): Promise<RunningService> {
  return startService(ksqlService, options);
}
