// Lets a request through or refuses it, by the cluster's ACLs. The rules are in `rights/`. Without logins everybody acts as
// the service, and everything is allowed.

import { createHash } from "node:crypto";
import type { Admin } from "@blumfeld/client";
import { RecentMap } from "@blumfeld/core/base";
import { HttpError, type ServiceContext, type User, type UserRights } from "@blumfeld/service";
import { Refused, RequestCheck, type Verdict } from "../rights/request-check.ts";
import { isKeyOrValue, topicOf } from "../rights/subject-names.ts";
import { SubjectRights } from "../rights/subject-rights.ts";
import { operationsFor, TopicRights } from "../rights/topic-rights.ts";
import { type Call, everything, type Route } from "../routes/index.ts";
import type { SchemaContent } from "../state/schema-record.ts";
import { inSlices, type SlicePorts } from "./slices.ts";

export interface AccessParts extends Pick<ServiceContext, "audit" | "rights"> {
  readonly service: Admin;
  readonly ports: SlicePorts;
}

/** How many presented schemas are remembered at least. A serializer needs one only until its next few requests. */
const presentedMax = 10_000;

export class RegistryAccess {
  readonly #parts: AccessParts;
  /** The shared schemas whose text a user has sent. The user may refer to them, as Protobuf's serializers do next. */
  readonly #presented = new RecentMap<string, true>(presentedMax);

  constructor(parts: AccessParts) {
    this.#parts = parts;
  }

  /** Rejects with an HttpError 403 if the user may not make this request. Sets what the response may show. */
  async check(user: User, route: Route, call: Call, isLeader: boolean): Promise<"allowed" | "ask-leader"> {
    if (user.name === null) return "allowed";
    const { rights } = this.#parts;
    // A new right counts at once: for a list, and before a refusal.
    const isList = route.access === "read" && !route.path.includes("/:");
    let verdict = isList ? null : await this.#verdict(user, await rights.of(user), route, call, isLeader);
    if (verdict === null || verdict instanceof Refused)
      verdict = await this.#verdict(user, await rights.of(user, 0), route, call, isLeader);
    if (verdict instanceof Refused) throw this.#refusal(user, verdict);
    return verdict;
  }

  async #verdict(user: User, entries: UserRights, route: Route, call: Call, isLeader: boolean): Promise<Verdict> {
    call.shown = everything;
    if (entries.isAdministrator) return "allowed";
    const { ports, service } = this.#parts;
    const keyOf = (subject: string, { references, text }: SchemaContent): string =>
      createHash("sha256")
        .update(JSON.stringify([user.name, subject, text, references]))
        .digest("base64");
    const topics = new TopicRights(user, service);
    const subjects = new SubjectRights({
      registry: call.registry,
      entries,
      topics,
      hasPresented: (one) => !isKeyOrValue(one.subject) && this.#presented.get(keyOf(one.subject, one)) === true,
    });
    const notePresented = (subject: string, content: SchemaContent) =>
      this.#presented.set(keyOf(subject, content), true);
    return new RequestCheck(
      { subjects, topics, finish: (work) => inSlices(work, ports), isLeader, notePresented },
      route,
      call,
    ).verdict();
  }

  #refusal(user: User, { access, asked, on }: Refused): HttpError {
    const { audit, rights } = this.#parts;
    const [operation] = operationsFor[access];
    if (on === null) return rights.refusal(user, { operation, type: "cluster", name: "kafka-cluster" });
    if (asked !== null) {
      if (on !== "") audit.access(user.name, { operation, type: "subject", name: on }, false);
      const problem = `User:${user.name} has no ${operation} permission on a subject that uses ${asked}`;
      return new HttpError(403, `${problem}; it takes that permission on the subject or its topic`, { code: 40301 });
    }
    const nextStep = isKeyOrValue(on)
      ? `it takes that permission on the subject or on topic ${topicOf(on)}`
      : undefined;
    return rights.refusal(user, { operation, type: "subject", name: on }, nextStep);
  }
}
