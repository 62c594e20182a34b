// Declares the console's requests that read data of the cluster: topics, groups, access, brokers and controllers.

import { accessPage, whoCan } from "../access/access-pages.ts";
import {
  brokersPage,
  clientsPage,
  featuresPage,
  movesPage,
  quorumPage,
  transactionsPage,
} from "../cluster/cluster-pages.ts";
import { copiesPage } from "../cluster/copies-page.ts";
import { damagePage } from "../cluster/damage-page.ts";
import { groupPage } from "../groups/group-page.ts";
import { checksPage, overviewPage } from "../overview/overview.ts";
import { changesFrom, changesSince, pictureNow } from "../overview/picture.ts";
import { needed, neededNumber, type Router } from "../requests/router.ts";
import { comparedTopics } from "../topics/compared-topics.ts";
import { settingsPage } from "../topics/settings-page.ts";
import { topicPage } from "../topics/topic-page.ts";
import { pipelinePage } from "../usage/pipeline.ts";
import { usageOf } from "../usage/usage.ts";
import { declareDiagnosis } from "./diagnosis.ts";

export function declareReading(router: Router): void {
  router.get("/api/overview", ({ neighbours, view }) => overviewPage(view, neighbours));
  router.get("/api/pipeline", ({ neighbours, view }) => pipelinePage(view, neighbours));
  router.get("/api/checks", ({ neighbours, view }) => checksPage(view, neighbours));
  router.get("/api/picture", ({ neighbours, view }) => pictureNow(view, neighbours));
  router.get("/api/changes", ({ neighbours, query, view }) =>
    changesSince(view, neighbours, neededNumber(query, "since")),
  );
  router.post("/api/changes", ({ body, neighbours, view }) => changesFrom(view, neighbours, body));
  router.get("/api/topics", ({ neighbours, query, view }) =>
    view.topicList(query.get("since"), usageOf(view, neighbours)),
  );
  router.get("/api/topic", ({ neighbours, query, view }) => topicPage(view, neighbours, needed(query, "name")));
  router.get("/api/settings", ({ query, view }) => settingsPage(view, needed(query, "type"), needed(query, "name")));
  router.get("/api/compare", ({ query, view }) => comparedTopics(view, needed(query, "topics")));
  router.get("/api/groups", ({ neighbours, query, view }) => {
    usageOf(view, neighbours).learnCommitIntervals();
    return view.groupList(query.get("since"));
  });
  router.get("/api/group", ({ neighbours, query, view }) => {
    usageOf(view, neighbours).learnCommitIntervals();
    return groupPage(view, needed(query, "id"));
  });
  declareDiagnosis(router);
  router.get("/api/access", ({ view }) => accessPage(view));
  router.get("/api/who-can", ({ query, view }) =>
    whoCan(view, {
      principal: query.get("principal"),
      type: query.get("type"),
      name: query.get("name"),
      operation: query.get("operation"),
    }),
  );
  router.get("/api/brokers", ({ view }) => brokersPage(view));
  router.get("/api/quorum", ({ view }) => quorumPage(view));
  router.get("/api/damage", ({ view }) => damagePage(view));
  router.get("/api/copies", ({ view }) => copiesPage(view));
  router.get("/api/moves", ({ view }) => movesPage(view));
  router.get("/api/transactions", ({ view }) => transactionsPage(view));
  router.get("/api/features", ({ view }) => featuresPage(view));
  router.get("/api/clients", ({ neighbours, view }) => clientsPage(view.parts, neighbours));
}
