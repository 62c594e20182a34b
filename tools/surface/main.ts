// npm run surface: prints everything that users can rely on. With --check it fails if something that a release offered
// is missing or has changed.
import { fileURLToPath } from "node:url";
import { brokenPromises } from "./releases.ts";
import { surfaceOf } from "./surface.ts";

const now = await surfaceOf(fileURLToPath(new URL("../..", import.meta.url)));
if (!process.argv.includes("--check")) process.stdout.write(`${now.join("\n")}\n`);
else {
  const broken = brokenPromises(now);
  for (const line of broken) process.stdout.write(`${line}\n`);
  process.stdout.write(
    broken.length === 0
      ? `surface: all that releases offered is here, and ${now.length} lines in all\n`
      : `surface: ${broken.length} lines of releases are gone or changed. Bring them back. A new form that takes all that the old one took: put the old line into tools/surface/wider.txt, with the reason above it.\n`,
  );
  process.exitCode = broken.length === 0 ? 0 : 1;
}
