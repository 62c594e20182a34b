// Sends the requests of the web console's page, for tests of its service.
import type {
  Change,
  Failure,
  GetRoutes,
  LineRoutes,
  Plan,
  PostRoutes,
  RecordRow,
  RecordsLine,
  RecordsRequest,
} from "@blumfeld/console/contract";
import { recordsDefault } from "@blumfeld/console/service/records/records-answer.ts";

interface Records {
  readonly lines: RecordsLine[];
  readonly end: Extract<RecordsLine, { kind: "end" }>;
  readonly rows: RecordRow[];
}

export class ConsoleClient {
  readonly url: string;
  cookie = "";

  constructor(url: string) {
    this.url = url;
  }

  async get<Path extends keyof GetRoutes>(
    path: Path,
    query: GetRoutes[Path]["query"] = {} as never,
  ): Promise<GetRoutes[Path]["answer"]> {
    const search = new URLSearchParams(
      Object.entries(query).map(([name, value]): [string, string] => [name, String(value)]),
    );
    const response = await fetch(`${this.url}/${path}?${search}`, { headers: { cookie: this.cookie } });
    return (await response.json()) as GetRoutes[Path]["answer"];
  }

  async post<Path extends keyof PostRoutes>(
    path: Path,
    body: PostRoutes[Path]["body"],
  ): Promise<PostRoutes[Path]["answer"]> {
    return (await (await this.send(path, body)).json()) as PostRoutes[Path]["answer"];
  }

  async lines<Path extends keyof LineRoutes>(
    path: Path,
    body: LineRoutes[Path]["body"],
  ): Promise<LineRoutes[Path]["line"][]> {
    const text = await (await this.send(path, body)).text();
    return text
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as LineRoutes[Path]["line"]);
  }

  send(path: string, body: object, signal?: AbortSignal): Promise<Response> {
    const headers = { "content-type": "application/json", cookie: this.cookie };
    return fetch(`${this.url}/${path}`, { method: "POST", headers, body: JSON.stringify(body), signal });
  }

  /** Requests records. Returns those of one answer, and the answer's last line, which says whether there are more. */
  async records(request: RecordsRequest): Promise<Records> {
    const lines = await this.lines("api/records", request);
    const end = lines.at(-1)!;
    if (end.kind !== "end") throw new Error(`the answer has no end: ${JSON.stringify(end)}`);
    const rows = lines.flatMap((line): RecordRow[] => (line.kind === "record" ? [line.record] : []));
    if (end.reason !== "time") return { lines, end, rows };
    // On a slow machine a response ends early. The page then asks for the rest.
    const limit = (request.limit ?? recordsDefault) - rows.length;
    const rest = await this.records({ ...request, position: end.position, limit });
    const later = rest.lines.filter(({ kind }) => kind !== "plan");
    return { lines: [...lines.slice(0, -1), ...later], end: rest.end, rows: [...rows, ...rest.rows] };
  }

  /** Requests records until there are no more, which may take several answers. */
  async allRecords(request: RecordsRequest): Promise<RecordRow[]> {
    const rows: RecordRow[] = [];
    for (let next = request; ;) {
      const answer = await this.records(next);
      rows.push(...answer.rows);
      if (answer.end.isComplete) return rows;
      next = { ...request, position: answer.end.position };
    }
  }

  /** Asks the console's service for a plan of the change, and applies this plan. */
  async change(change: Change) {
    const plan: Plan & Partial<Failure> = await this.post("api/plan", change);
    if (plan.id == null) throw new Error(JSON.stringify(plan.refused ?? plan));
    return { plan, lines: await this.lines("api/apply", { plan: plan.id, typed: plan.typed ?? undefined }) };
  }
}
