// Tells clients on which Kafka cluster a service runs, at the path and in the form that Confluent's services use.
import type { ServiceContext } from "./service.ts";

/** The cluster is asked at each request, because a service may start before it. */
export function serveClusterId({ admin, http }: Pick<ServiceContext, "admin" | "http">): void {
  http.route("GET", "/v1/metadata/id", async () => {
    const { clusterId } = await admin.describeCluster();
    return { scope: { path: [], clusters: { "kafka-cluster": clusterId } }, id: "" };
  });
}
