// The registry's API as functions. From a request and the state, each function makes the response, and the records that must be written before the response is
// sent. The functions know nothing of sockets, topics or logins.
import { aboutRoutes } from "./about.ts";
import { associationRoutes } from "./associations.ts";
import { compatibilityRoutes } from "./compatibility.ts";
import { keyPaths, keyRoutes } from "./keys.ts";
import type { Route } from "./route.ts";
import { schemaRoutes } from "./schemas.ts";
import { settingRoutes } from "./settings.ts";
import { subjectRoutes } from "./subjects.ts";

export { Call, type CallFacts, everything, type ServiceFacts, type Shown } from "./call.ts";
export { type Access, PlainText, type Route } from "./route.ts";
export { keyPaths };

export const registryRoutes: readonly Route[] = [
  ...aboutRoutes,
  ...schemaRoutes,
  ...subjectRoutes,
  ...compatibilityRoutes,
  ...settingRoutes,
  ...associationRoutes,
  ...keyRoutes,
];

/** Whether `/contexts/CONTEXT` may stand before the route's path. The subjects of the request then belong to that context. */
export const hasContexts = ({ path }: Route): boolean => path !== "/" && !path.startsWith("/contexts");
