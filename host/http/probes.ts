// The pages that supervisors ask of every process. `/live` responds as long as the event loop runs, and `/health` says
// whether the process can do its work.

export interface ProbePage {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

/** 503 with the trouble, or 200 with `okText` if there is none. */
export function probePage(trouble: string | null, okText = "ok"): ProbePage {
  return { status: trouble === null ? 200 : 503, contentType: "text/plain", body: `${trouble ?? okText}\n` };
}

export const livePage = probePage(null);

/** Both probes, by their paths. */
export function probePages<Health extends ProbePage | Promise<ProbePage>>(health: () => Health) {
  return { "/live": () => livePage, "/health": health };
}

/** Whether this is a path for programs that check the process. They may use any name, and learn nothing about the cluster. */
export const isProbePath = (path: string): boolean => path === "/live" || path === "/health";
