// A REST catalog for Apache Iceberg's tables, which keeps its state in a topic.
//
//   await using catalog = await startCatalog({ bootstrapServers: "127.0.0.1:9092" });
import { type RunningService, type ServiceOptions, startService } from "@blumfeld/service";
import { catalogService } from "./service/catalog-service.ts";

export { catalogService };

export function startCatalog(options: ServiceOptions): Promise<RunningService> {
  return startService(catalogService, options);
}
