// Runs the rows of the rights matrix. A row says who may do something; each actor's attempt is one cell.
import { type Actor, actors, secrets } from "./actors.ts";
import type { Request, Response, ServiceName, World } from "./world.ts";

export interface Row {
  readonly may: readonly Actor[];
  /** The status for those who may. Default: any below 300. */
  readonly yes?: number;
  /** The status for other users. Default: 403. */
  readonly no?: number;
  /** The status without a login. Default: 401. */
  readonly withoutLogin?: number;
  /** For a response whose status is sent before the answer is known: with this text it counts as 403. */
  readonly refusal?: RegExp;
  /** A text that those who may must get. */
  readonly shows?: string;
  /** Brings back what an attempt has changed. It runs after each attempt that has succeeded. */
  readonly undo?: () => Promise<unknown>;
}

export interface RouteRow extends Row, Pick<Request, "body" | "headers" | "isHttp2" | "until"> {
  readonly query?: string;
  /** For an answer that comes in pages: the body that asks for the next page, or null after the last. A refusal may come with any page. */
  readonly nextBody?: (text: string) => object | null;
  /** The values of the path's variables, besides those of the table. */
  readonly values?: Readonly<Record<string, string>>;
}

/** Something that is not a route, such as a SQL statement. Its outcome is told as a status of HTTP. */
export interface Operation extends Row {
  readonly name: string;
  /** The text of the request. If it lacks the owner's names, strangers must not get them. */
  readonly asked?: string;
  run(actor: Actor): Promise<Response>;
}

export interface Table {
  /** By method and path. A function is called for each attempt. */
  readonly rows: Readonly<Record<string, RouteRow | ((actor: Actor) => RouteRow | Promise<RouteRow>)>>;
  /** The values of the paths' variables now. */
  readonly values: Readonly<Record<string, string>>;
  /** The key of a route's row, for routes that the service has under several paths. */
  readonly keyOf?: (route: string) => string;
  readonly operations?: readonly Operation[];
  /** The path under which the console passes this request on, if it does. */
  readonly inConsole?: (route: string) => boolean;
  /** Whether the route is tried over HTTP/2 too. */
  readonly overHttp2?: (route: string) => boolean;
  /** Checks what the attempts have left behind. It runs if no cell was wrong. */
  readonly finish?: () => Promise<void>;
}

export interface Outcome {
  cellCount: number;
  readonly wrong: string[];
}

/** The routes that every service has. */
const commonRows: Table["rows"] = {
  "GET /live": { may: actors },
  "GET /health": { may: actors },
  "GET /metrics": { may: actors.slice(1) },
};

export async function runTable(world: World, service: ServiceName, table: Table): Promise<Outcome> {
  const outcome: Outcome = { cellCount: 0, wrong: [] };
  const rows = { ...commonRows, ...table.rows };
  const unused = new Set(Object.keys(table.rows));
  for (const { method, path } of world.services[service].routes) {
    const route = `${method} ${path}`;
    const key = route in rows ? route : (table.keyOf?.(route) ?? route);
    const given = rows[key];
    unused.delete(key);
    if (given === undefined) {
      outcome.wrong.push(`${route}: this route has no row in the matrix`);
      continue;
    }
    const ways = [
      "directly",
      ...(table.overHttp2?.(route) === true ? ["over HTTP/2"] : []),
      ...(path !== "/" && table.inConsole?.(route) === true ? ["through the console"] : []),
    ];
    for (const way of ways) {
      const isPassedOn = way === "through the console";
      for (const actor of actors) {
        const row = typeof given === "function" ? await given(actor) : given;
        const own = filled(path, { ...table.values, ...row.values }) + (row.query === undefined ? "" : `?${row.query}`);
        const request = {
          isHttp2: way === "over HTTP/2",
          ...row,
          method,
          path: isPassedOn ? `/api/${service}${own}` : own,
        };
        const send = (body: unknown) => world.send(actor, isPassedOn ? "console" : service, { ...request, body });
        const response = await allPages(row, send);
        const cell = {
          actor,
          response,
          name: `${method} ${request.path} ${way}`,
          asked: request.path + JSON.stringify(row.body),
        };
        await judge(outcome, isPassedOn ? { ...row, may: row.may.filter((one) => one !== "nobody") } : row, cell);
      }
    }
  }
  for (const operation of table.operations ?? [])
    for (const actor of actors)
      await judge(outcome, operation, {
        actor,
        name: operation.name,
        asked: operation.asked ?? "payroll",
        response: await operation.run(actor),
      });
  outcome.wrong.push(...[...unused].map((key) => `${key}: the service has no such route`));
  if (outcome.wrong.length === 0) await table.finish?.();
  return outcome;
}

async function allPages(row: RouteRow, send: (body: unknown) => Promise<Response>): Promise<Response> {
  let text = "";
  for (let body = row.body; ;) {
    const response = await send(body);
    text += response.text;
    body = response.status === 200 ? (row.nextBody?.(response.text) ?? null) : null;
    if (body === null) return { ...response, text };
  }
}

/** In a route, `::` is a colon. */
const filled = (path: string, values: Table["values"]): string =>
  path.replace(/::|:(\w+)|\*/g, (whole, name?: string) => {
    const value = whole === "::" ? ":" : values[name ?? "*"];
    if (value === undefined) throw new Error(`the matrix has no value for ${whole} in ${path}`);
    return value;
  });

interface Cell {
  readonly actor: Actor;
  readonly name: string;
  /** The text of the request. */
  readonly asked: string;
  readonly response: Response;
}

async function judge(outcome: Outcome, row: Row, { actor, asked, name, response }: Cell): Promise<void> {
  const { text } = response;
  const status = row.refusal?.test(text) === true ? 403 : response.status;
  const complain = (what: string): void =>
    void outcome.wrong.push(`${name} as ${actor}: ${what}: ${text.slice(0, 300).replaceAll("\n", " ")}`);
  const isAllowed = row.may.includes(actor);
  const expected = isAllowed ? row.yes : actor === "nobody" ? (row.withoutLogin ?? 401) : (row.no ?? 403);
  if (expected === undefined ? status >= 300 : status !== expected) complain(`${status}, not ${expected ?? "success"}`);
  if (isAllowed && !text.includes(row.shows ?? "")) complain(`lacks ${row.shows}`);
  // ksqlDB writes names in upper case.
  const isRevealed = (part: string) => text.toLowerCase().includes(part) && !asked.toLowerCase().includes(part);
  for (const secret of Object.values(secrets)) {
    if (isRevealed(secret.text) && !(secret.may as readonly Actor[]).includes(actor)) complain(`shows ${secret.text}`);
  }
  if (["nobody", "guest", "rival"].includes(actor) && isRevealed("payroll") && status !== 403) complain("shows a name");
  outcome.cellCount++;
  if (isAllowed && status < 300) await row.undo?.().catch((error: unknown) => complain(`cannot be undone: ${error}`));
}

/** The same row for several routes. */
export const each = <Value>(routes: readonly string[], row: Value): Record<string, Value> =>
  Object.fromEntries(routes.map((route) => [route, row]));
