// A service that keeps the replicas of any Kafka cluster complete, apart and evenly spread.
//
//   await using balancer = await startBalancer({ bootstrapServers: "127.0.0.1:9092" });
import { type RunningService, type ServiceOptions, startService } from "@blumfeld/service";
import { balancerService } from "./service/balancer-service.ts";

export { balancerService };

export function startBalancer(options: ServiceOptions): Promise<RunningService> {
  return startService(balancerService, options);
}
