// Serves the page itself: one HTML text, which is written again for each request because its nonce and its first
// answers differ, and files whose names contain a hash of their content.
import { brotliDecompressSync } from "node:zlib";
import { installedFile } from "@blumfeld/host/process";
import { type Answer, answer } from "@blumfeld/service";
import { consoleName, type FirstAnswers, markUrl } from "../../contract/index.ts";
import { ConsoleError } from "../base/console-error.ts";

/**
 * The file `manifest.json`, which tools/build/console.mjs writes into the folder with the page's files. It has the names of the script and of the stylesheets.
 */
interface Manifest {
  readonly script: string;
  readonly styles: readonly string[];
}

const types: Readonly<Record<string, string>> = {
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
  woff2: "font/woff2",
  png: "image/png",
  json: "application/json",
};
const fileName = /^[\w-]+(\.[\w-]+)*\.(js|css|svg|woff2|png|json)$/;

export class PageFiles {
  readonly #read: (name: string) => Buffer | null;

  /** `read`: returns a file of the built page; null if there is none. */
  constructor(read: (name: string) => Buffer | null = (name) => installedFile(`console/${name}`)) {
    this.#read = read;
  }

  /**
   * The HTML of the page. Its beginning is sent at once, so that the browser loads the script while the service still collects `first`, the answers that are
   * written into the end of the page. Throws a ConsoleError if the page was not built.
   */
  index(nonce: string, first: Promise<FirstAnswers | null>): Answer {
    const manifest = this.#manifest();
    const styles = manifest.styles.map((name) => `<link rel="stylesheet" href="${name}">`).join("");
    const beginning = `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1"><meta name="color-scheme" content="light dark">
<title>${consoleName}</title><link rel="icon" href="${markUrl}">${styles}<script type="module" async nonce="${nonce}" src="${manifest.script}"></script></head>
<body><noscript>This page needs JavaScript.</noscript>
`;
    async function* body(): AsyncGenerator<string> {
      yield beginning;
      yield `<script type="application/json" id="first-answers">${jsonInHtml(await first)}</script></body></html>\n`;
    }
    return answer({ headers: { ...pageHeaders(nonce), "content-type": "text/html; charset=utf-8" }, body: body() });
  }

  /** A file of the page, compressed if the browser accepts that. */
  file(name: string, accepted: string): Answer {
    const [, , type] = fileName.exec(name) ?? [];
    const isPacked = /\bbr\b/.test(accepted);
    const packed = type === undefined ? null : this.#read(`${name}.br`);
    const bytes =
      packed !== null && isPacked
        ? packed
        : packed !== null
          ? brotliDecompressSync(packed)
          : type === undefined
            ? null
            : this.#read(name);
    if (bytes === null || type === undefined)
      throw new ConsoleError("NOT_FOUND", `the console has no file ${name.slice(0, 100)}`);
    return answer({
      headers: {
        "content-type": types[type]!,
        "cache-control": "public, max-age=31536000, immutable",
        "x-content-type-options": "nosniff",
        vary: "accept-encoding",
        ...(packed !== null && isPacked ? { "content-encoding": "br" } : {}),
      },
      body: bytes,
    });
  }

  #manifest(): Manifest {
    const bytes = this.#read("manifest.json");
    if (bytes === null) throw new ConsoleError("NOT_FOUND", "the console's page was not built", "run `npm run build`");
    return JSON.parse(bytes.toString("utf8")) as Manifest;
  }
}

/** Writes JSON that can stand in an element of a web page. Without `<`, no text in it can end that element. */
const jsonInHtml = (value: unknown): string => JSON.stringify(value).replaceAll("<", "\\u003c");

/** The headers of the page. Their content security policy lets it load only its own files and talk only to its own service. */
function pageHeaders(nonce: string): Record<string, string> {
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self' 'nonce-${nonce}'`,
    "img-src 'self' data:",
    "font-src 'self'",
    "connect-src 'self'",
    "worker-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types worker",
  ];
  return {
    "cache-control": "no-store",
    "content-security-policy": policy.join("; "),
    "cross-origin-opener-policy": "same-origin",
    "cross-origin-resource-policy": "same-origin",
    "referrer-policy": "no-referrer",
    "x-content-type-options": "nosniff",
  };
}
