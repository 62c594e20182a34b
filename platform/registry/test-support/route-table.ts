// Finds the route of a path, as the HTTP server of the running registry does.
import type { Route } from "../routes/index.ts";

export interface RouteMatch {
  readonly route: Route;
  readonly params: Readonly<Record<string, string>>;
  readonly context: string | null;
}

interface CompiledRoute {
  readonly route: Route;
  readonly parts: readonly string[];
}

export class RouteTable {
  /** The routes, grouped by method, number of path parts and first part. */
  readonly #routes = new Map<string, CompiledRoute[]>();

  constructor(routes: readonly Route[]) {
    for (const route of routes) {
      const parts = partsOf(route.path);
      const key = keyOf(route.method, parts);
      this.#routes.set(key, [...(this.#routes.get(key) ?? []), { route, parts }]);
    }
  }

  /** Finds the route for a path. The path's parts must still be escaped, because a subject may contain slashes. Null if there is no such route. */
  find(method: string, path: string, normalContext: (name: string) => string): RouteMatch | null {
    const parts = partsOf(path);
    if (parts.length > 2 && parts[0] === "contexts") {
      const context = decoded(parts[1]!);
      const found = context === null ? null : this.#match(method, parts.slice(2));
      return found && { ...found, context: normalContext(context!) };
    }
    const found = this.#match(method, parts);
    return found && { ...found, context: null };
  }

  #match(method: string, parts: readonly string[]): Omit<RouteMatch, "context"> | null {
    for (const compiled of this.#routes.get(keyOf(method, parts)) ?? []) {
      const params = paramsOf(compiled.parts, parts);
      if (params !== null) return { route: compiled.route, params };
    }
    return null;
  }
}

const partsOf = (path: string): string[] => path.split("/").filter((part) => part !== "");

const keyOf = (method: string, parts: readonly string[]): string => `${method} ${parts.length} ${parts[0] ?? ""}`;

function paramsOf(pattern: readonly string[], parts: readonly string[]): Record<string, string> | null {
  const params: Record<string, string> = {};
  for (const [index, part] of pattern.entries()) {
    if (!part.startsWith(":")) {
      if (part !== parts[index]) return null;
      continue;
    }
    const value = decoded(parts[index]!);
    if (value === null) return null;
    params[part.slice(1)] = value;
  }
  return params;
}

/** Unescapes a part of a path. Returns null if its escapes are malformed. */
function decoded(part: string): string | null {
  try {
    return decodeURIComponent(part);
  } catch {
    return null;
  }
}
