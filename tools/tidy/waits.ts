// Lint rules that keep one HTTP client, one backoff, one sleep, one chain of promises, and one place for
// V8's flags and Node's private parts.
import { type Finding, isGenerated, isTest, isTypeScript, lineAt, type SourceFile } from "./finding.ts";

interface Rule {
  readonly pattern: RegExp;
  readonly message: string;
  /** For each file or folder that may match: the reason. */
  readonly exceptions: Readonly<Record<string, string>>;
}

const page = { "apps/console/page/": "it runs in a browser, which cannot load core/base or host" };

export const waitRules: readonly Rule[] = [
  {
    pattern:
      /(?:await|return|=>|\?\?|[?:=]) fetch\([^)]|(?<!typeof )globalThis\.fetch\b|\?\?? fetch(?:[;)]| :)|import \{[^}]*\b(?:request|get)\b[^}]*\} from "node:https?"/g,
    message: "send HTTP requests with callHttp of host/http, which limits their time and size and protects logins",
    exceptions: {
      ...page,
      "host/http/http-client.ts": "it is the client",
      "apps/console/service/requests/neighbour-fetch.ts": "its `fetch` is an option that it wraps for callHttp",
    },
  },
  {
    pattern: /Ms\w*\)? \* \w+ \*\* |Ms\w* \* Math\.pow\(|Ms \*= \d|Ms = Math\.min\((?:\w+Ms \* 2|2 \* \w+Ms),/g,
    message: "compute an exponential backoff with backoffMs of core/base",
    exceptions: { ...page, "core/base/backoff.ts": "it is the backoff" },
  },
  {
    pattern:
      /new Promise(?:<void>)?\(\((\w+)\) =>[\s{]*(?:void )?(?:setTimeout\(\1,|[\w.#]+\.after\([^\n]*, \1\)[;\s}]*\))|from "node:timers\/promises"/g,
    message: "wait with sleep or within of core/base, which take the timers as an argument",
    exceptions: {
      ...page,
      "core/base/waiting.ts": "it is the sleep",
      "platform/kafkajs/": "it is built on the client alone, without host's timers",
      "apps/cli/connect/plug-in/": "these are templates of a user's own project",
    },
  },
  {
    pattern:
      /(?<=\s)([\w.#]+) = \(?\1(?: \?\? Promise\.resolve\(\)\))?\s*\.then\(|const (\w+) = ([\w.#]+)\.then\([^;]*;\s*\3 = \2\b/g,
    message: "run work in turn with OneAtATime of core/base instead of chaining promises",
    exceptions: {
      ...page,
      "core/base/one-at-a-time.ts": "it is the chain",
      "core/quorum/snapshot-download.ts": "a download continues the chain of the one before it",
    },
  },
  {
    pattern: /\bsetFlagsFromString\b|\bprocess\.binding\b|\._handle\b|\b_handle\??:/g,
    message: "V8's flags and Node's private parts need a measured gain and a decision record (docs/decisions/0033)",
    exceptions: {
      "host/process/heap.ts": "decisions 0024 and 0033",
      "host/transport/private-handle.ts": "decisions 0010 and 0033",
    },
  },
];

export function waitFindings({ path, text }: SourceFile): Finding[] {
  const isProduct = /^(core|host|broker|client|platform|apps)\//.test(path);
  if (!isProduct || !isTypeScript(path) || isTest(path) || isGenerated(path)) return [];
  const code = text.replace(/^[ \t]*(\/\/|\/?\*).*$/gm, "");
  return waitRules
    .filter(({ exceptions }) => !Object.keys(exceptions).some((start) => path.startsWith(start)))
    .flatMap(({ message, pattern }) =>
      Array.from(code.matchAll(pattern), ({ index }) => ({
        file: path,
        line: lineAt(code, index),
        rule: "waits",
        message,
      })),
    );
}
