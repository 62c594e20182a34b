// All endpoints of the REST proxy.

import type { RestRoute } from "../proxy/route.ts";
import { streamRoutes } from "../stream/stream-routes.ts";
import { v2ConsumerRoutes } from "../v2/consumer-routes.ts";
import { v2ProduceRoutes } from "../v2/produce-routes.ts";
import { v2TopicRoutes } from "../v2/topic-routes.ts";
import { aclRoutes } from "../v3/acl-routes.ts";
import { clusterRoutes } from "../v3/cluster-routes.ts";
import { configRoutes } from "../v3/config-routes.ts";
import { groupRoutes } from "../v3/group-routes.ts";
import { partitionRoutes } from "../v3/partition-routes.ts";
import { recordRoutes } from "../v3/record-routes.ts";
import { topicRoutes } from "../v3/topic-routes.ts";

const ofData = (routes: readonly RestRoute[]): RestRoute[] => routes.map((route) => ({ ...route, isChange: false }));

export const restRoutes: readonly RestRoute[] = [
  ...v2TopicRoutes,
  ...ofData(v2ProduceRoutes),
  ...ofData(v2ConsumerRoutes),
  ...clusterRoutes,
  ...topicRoutes,
  ...partitionRoutes,
  ...configRoutes,
  ...aclRoutes,
  ...groupRoutes,
  ...ofData(recordRoutes),
  ...streamRoutes,
];
