// Routes that return information about the registry itself.
import { type Route, reading } from "./route.ts";

export const aboutRoutes: readonly Route[] = [
  reading("GET", "/", () => ({})),
  reading("POST", "/", () => ({})),
  reading("GET", "/v1/metadata/id", ({ service: { clusterId, groupId } }) => ({
    scope: { path: [], clusters: { "kafka-cluster": clusterId, "schema-registry-cluster": groupId } },
    id: "",
  })),
  // The REST proxy recognizes this registry by the empty commit id, and then asks it as its users.
  reading("GET", "/v1/metadata/version", ({ service: { version } }) => ({ version, commitId: "" })),
];
