// ksqlDB's statements as the console's page sends them.
import type { Plan, QueryPage } from "@blumfeld/console/contract";
import type { Actor } from "../actors.ts";
import type { Response, World } from "../world.ts";
import { fromStart } from "./ksql-scene.ts";

/** Reads all pages of a result, or plans and applies a change. */
export async function runInConsole(world: World, actor: Actor, statements: string): Promise<Response> {
  const post = (path: string, body: unknown) => world.send(actor, "console", { method: "POST", path, body });
  const session = { properties: fromStart, variables: {} };
  let text = "";
  for (let request: object = { dialect: "ksql", statements, session }; ;) {
    const response = await post("/api/query", request);
    text += response.text;
    if (response.status !== 200) return { ...response, text };
    const { id, needsPlan }: QueryPage = JSON.parse(response.text);
    if (needsPlan === true) break;
    if (id === null) return { status: 200, text };
    request = { id };
  }
  const planned = await post("/api/plan", { kind: "ksql.run", statements, session });
  if (planned.status !== 200) return planned;
  const plan: Plan = JSON.parse(planned.text);
  const applied = await post("/api/apply", { plan: plan.id, typed: plan.typed ?? undefined });
  // The response has the status 200, and tells the outcome in its last line.
  const status = applied.text.includes('"outcome":"done"') ? 200 : applied.text.includes("FORBIDDEN") ? 403 : 400;
  return { status, text: applied.text };
}
