// `api/plan` and `api/apply`. A plan lives for ten minutes and belongs to the session that has asked for it. Applying it is the only way to change anything.
import { sleep } from "@blumfeld/core/base";
import type { ServiceContext } from "@blumfeld/service";
import type { Apply, ApplyLine, Change, Plan } from "../../contract/index.ts";
import { badRequest, ConsoleError, failureOf, isRefusal, PlanOutdated } from "../base/console-error.ts";
import { type Asked, requireWritable } from "../requests/router.ts";
import { type Planned, type Planner, regretMs } from "./planned.ts";

type Load<Kind extends Change["kind"]> = () => Promise<Planner<Kind>>;

const access = () => import("./access-plans.ts");
const groups = () => import("./group-plans.ts");
const ksql = () => import("./ksql-plans.ts");
const replicas = () => import("./replica-plans.ts");
const roles = () => import("./role-plans.ts");
const sending = () => import("./send-plans.ts");
const services = () => import("./service-plans.ts");
const settings = () => import("./setting-plans.ts");
const sql = () => import("./sql-plans.ts");
const topics = () => import("./topic-plans.ts");

/** The code of each planner is loaded when it is first needed, because most users of a console only look. */
const planners: { readonly [Kind in Change["kind"]]: Load<Kind> } = {
  "topic.create": async () => (await topics()).planCreate,
  "topic.delete": async () => (await topics()).planDelete,
  "topic.addPartitions": async () => (await topics()).planAddPartitions,
  "records.delete": async () => (await topics()).planDeleteRecords,
  "records.send": async () => (await sending()).planSend,
  "deadLetters.send": async () => (await sending()).planDeadLetters,
  settings: async () => (await settings()).planSettings,
  "group.move": async () => (await groups()).planMove,
  "group.removeMembers": async () => (await groups()).planRemoveMembers,
  "group.delete": async () => (await groups()).planDeleteGroups,
  "leaders.elect": async () => (await replicas()).planElection,
  "replicas.move": async () => (await replicas()).planReplicas,
  "access.add": async () => (await access()).planAddAccess,
  "access.remove": async () => (await access()).planRemoveAccess,
  "role.grant": async () => (await roles()).planGrant,
  "role.revoke": async () => (await roles()).planRevoke,
  "user.setPassword": async () => (await access()).planPassword,
  "user.delete": async () => (await access()).planDeleteUsers,
  "quota.set": async () => (await access()).planQuota,
  "transaction.abort": async () => (await replicas()).planAbort,
  "schema.register": async () => (await services()).planSchema,
  "schema.delete": async () => (await services()).planDeleteSchema,
  "schema.setCompatibility": async () => (await services()).planCompatibility,
  "sql.run": async () => (await sql()).planStatements,
  "ksql.run": async () => (await ksql()).planKsql,
  "job.stop": async () => (await sql()).planStopJob,
  "connector.save": async () => (await services()).planConnector,
  "connector.act": async () => (await services()).planConnectorAction,
};

interface PendingPlan extends Planned {
  readonly kind: Change["kind"];
  readonly session: string;
  readonly untilMs: number;
}

const livesMs = 600_000;
const plansMax = 1_000;
const thingsMax = 1_000;
const tickMs = 1_000;

type Ports = Pick<ServiceContext, "audit" | "clock" | "random">;

export class Plans {
  readonly #ports: Ports;
  readonly #delayMs: number;
  readonly #plans = new Map<string, PendingPlan>();

  /** `delayMs`: how long a change that loses something can still be cancelled. */
  constructor(ports: Ports, delayMs = regretMs) {
    this.#ports = ports;
    this.#delayMs = delayMs;
  }

  async make(asked: Asked): Promise<Plan> {
    requireWritable(asked);
    const change = asked.body as Change;
    const kind = change?.kind;
    if (!Object.hasOwn(planners, kind ?? ""))
      throw badRequest(`${String(kind)} is nothing that the console can change`);
    const things = Object.values(change).reduce(
      (most, value) => Math.max(most, Array.isArray(value) ? value.length : 0),
      0,
    );
    if (things > thingsMax)
      throw new ConsoleError("LIMIT", `the plan has ${things} changes; ${thingsMax} are allowed`, "make several plans");
    const plan = (await planners[kind]()) as Planner<Change["kind"]>;
    const made = await plan(asked, change);
    const planned = made.sheet.delayMs === 0 ? made : { ...made, sheet: { ...made.sheet, delayMs: this.#delayMs } };
    const { clock, random } = this.#ports;
    const untilMs = clock.wallMs() + livesMs;
    if (planned.sheet.refused.some(isRefusal)) this.#audit(asked, kind, planned, false);
    if (planned.sheet.refused.length > 0) return { ...planned.sheet, id: null, untilMs, change: kind };
    const id = Buffer.from(random.bytes(16)).toString("base64url");
    this.#plans.set(id, { ...planned, kind, session: asked.session, untilMs: clock.monotonicMs() + livesMs });
    if (this.#plans.size > plansMax) this.#plans.delete(this.#plans.keys().next().value!);
    return { ...planned.sheet, id, untilMs, change: kind };
  }

  async *apply(asked: Asked): AsyncGenerator<ApplyLine | null> {
    requireWritable(asked);
    const { plan: id, typed } = (asked.body ?? {}) as Apply;
    const plan = this.#plans.get(id);
    const { clock } = this.#ports;
    if (plan === undefined || plan.session !== asked.session || plan.untilMs < clock.monotonicMs())
      throw new ConsoleError(
        "PLAN_GONE",
        "this plan was applied already, or is older than ten minutes",
        "make a new one",
      );
    if (plan.sheet.typed !== null && typed?.trim() !== plan.sheet.typed)
      throw badRequest(`this needs ${JSON.stringify(plan.sheet.typed)} to be typed first`);
    this.#plans.delete(id);
    const changeNow = (await plan.changeNow?.()) ?? null;
    if (changeNow !== null) throw new PlanOutdated(await this.make({ ...asked, body: changeNow }));
    const isStopped = yield* this.#countDown(asked, plan.sheet.delayMs);
    if (isStopped) return;
    let [hasBegun, isDone, isRefused] = [false, false, false];
    try {
      for await (const line of plan.apply(asked)) {
        hasBegun ||= line.kind === "step";
        isDone ||= line.kind === "end" && (line.outcome === "done" || line.outcome === "partly");
        isRefused ||= line.kind === "failure" && isRefusal(line.error);
        // The group still has members, so the change could not be made yet. The plan is kept, so that the page can apply it again.
        if (line.kind === "end" && line.outcome === "waiting") this.#plans.set(id, plan);
        yield line;
        yield null;
      }
    } catch (error) {
      isRefused ||= isRefusal(failureOf(error));
      yield { kind: "failure", about: plan.sheet.title, error: failureOf(error) };
      yield hasBegun
        ? { kind: "end", outcome: "partly", text: "The change has begun, and nobody knows how far it is." }
        : { kind: "end", outcome: "failed", text: "Nothing was changed." };
    } finally {
      // This also runs if the page has closed the request meanwhile.
      if (hasBegun || isDone) this.#audit(asked, plan.kind, plan, true);
      if (isRefused) this.#audit(asked, plan.kind, plan, false);
    }
  }

  /** The change `topic.addPartitions` is the operation `add-partitions` on the type `topic`. */
  #audit({ userName }: Asked, kind: Change["kind"], { audited, sheet }: Planned, allowed: boolean): void {
    const [type = kind, operation = "change"] = kind.replace(/[A-Z]/g, "-$&").toLowerCase().split(".");
    for (const name of audited ?? [sheet.title]) this.#ports.audit.access(userName, { type, operation, name }, allowed);
  }

  /** Counts down before a change that cannot be undone. Returns true if the page has closed the request meanwhile. */
  async *#countDown({ signal, view }: Asked, delayMs: number): AsyncGenerator<ApplyLine | null, boolean> {
    for (let leftMs = delayMs; leftMs > 0; leftMs -= tickMs) {
      yield { kind: "countdown", leftMs };
      yield null;
      await sleep(view.parts.timers, tickMs);
      if (signal.aborted) return true;
    }
    return signal.aborted;
  }
}
