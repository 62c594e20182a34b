// The paths in a schema's metadata, which may have wildcards: `**` for anything, `*` for anything but a dot, and `?` for
// one such character. Users write them, so they are matched without backtracking.

export function patternOf(pattern: string): { test(path: string): boolean } {
  if (!/[*?]/.test(pattern)) return { test: (path) => path === pattern };
  const parts = pattern.replaceAll("**.*", "**").match(/\*\*|./gs)!;
  return {
    test(path) {
      // For each length: whether the parts so far match the path's beginning of that length.
      let matched = Array.from({ length: path.length + 1 }, (_, length) => length === 0);
      for (const part of parts) {
        const isRun = part.startsWith("*");
        const next = [isRun && matched[0]!];
        for (let at = 0; at < path.length; at++) {
          const takes = part === "**" || (part === "*" || part === "?" ? path[at] !== "." : path[at] === part);
          next.push(isRun ? matched[at + 1]! || (takes && next[at]!) : takes && matched[at]!);
        }
        matched = next;
      }
      return matched[path.length]!;
    },
  };
}
