// The files of a new plug-in package, which `blum connector new` writes. They are complete: the package builds, passes its test, and runs in a worker.
import { tarballOf, version } from "@blumfeld/core/base";
import { converterFiles } from "./converter.ts";
import { sinkFiles } from "./sink.ts";
import { sourceFiles } from "./source.ts";
import { transformFiles } from "./transform.ts";

export interface PlugInFiles {
  /** The text of the package's file `src/index.ts`. */
  readonly source: string;
  /** The text of the package's file `src/index.test.ts`. */
  readonly test: string;
  /** An example for the package's README: the configuration of a connector that uses the plug-in, or only the lines that select the plug-in. */
  readonly configuration: string;
}

/**
 * Makes the files for a plug-in. `name`: the plug-in's name in the configurations of connectors, such as `OrderSource`. `constant`: the name of the plug-in's
 * constant in TypeScript, such as `orderSource`.
 */
export type PlugInTemplate = (name: string, constant: string) => PlugInFiles;

const plugInKinds = {
  source: sourceFiles,
  sink: sinkFiles,
  transform: transformFiles,
  converter: converterFiles,
} as const satisfies Readonly<Record<string, PlugInTemplate>>;
export type PlugInKind = keyof typeof plugInKinds;

/** Returns the files of the package by their paths. `packageName` is a valid name for npm, such as `order-source` or `@shop/order-source`. */
export function plugInFiles(packageName: string, kind: PlugInKind): ReadonlyMap<string, string> {
  const words = packageName.replace(/^@[^/]*\//, "").split(/[^A-Za-z0-9]+/);
  const joined = words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join("");
  const name = /^[A-Za-z]/.test(joined) ? joined : `Plugin${joined}`;
  const { configuration, source, test } = plugInKinds[kind](name, name.slice(0, 1).toLowerCase() + name.slice(1));
  const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;
  return new Map([
    ["package.json", json(manifest(packageName, kind))],
    ["tsconfig.json", json(compilerOptions)],
    [".gitignore", "dist/\nnode_modules/\n"],
    ["src/index.ts", source],
    ["src/index.test.ts", test],
    ["README.md", readme(packageName, kind, configuration)],
  ]);
}

/** Installs a new package's dependencies. Its package.json keeps the range of versions, and gets no path of this machine. */
export const installCommand = `npm install --no-save ${tarballOf("@blumfeld/connect")}`;

const manifest = (name: string, kind: PlugInKind) => ({
  name,
  version: "0.1.0",
  description: `A ${kind} for Kafka Connect.`,
  type: "module",
  exports: "./dist/index.js",
  files: ["dist", "!dist/*.test.*"],
  scripts: { build: "tsc", test: "tsc && node --test dist/index.test.js", prepack: "tsc" },
  dependencies: { "@blumfeld/connect": `^${version}` },
  devDependencies: { "@types/node": "^22.0.0", typescript: "^5.9.0" },
});

const compilerOptions = {
  compilerOptions: {
    target: "es2023",
    lib: ["es2023", "esnext.disposable"],
    module: "nodenext",
    types: ["node"],
    strict: true,
    skipLibCheck: true,
    declaration: true,
    rootDir: "src",
    outDir: "dist",
  },
  include: ["src"],
};

function readme(name: string, kind: PlugInKind, configuration: string): string {
  const tarball = `${name.replace("@", "").replace("/", "-")}-0.1.0.tgz`;
  return `# ${name}

A ${kind} for Kafka Connect.

No registry has \`@blumfeld/connect\`. Run \`npm run package\` in a clone of Blumfeld, and write its folder for \`CLONE\`:

\`\`\`sh
${installCommand}
npm test
npm pack
\`\`\`

Install the package where the worker runs, and name it in \`plugin.path\`:

\`\`\`sh
npm install ./${tarball} ${tarballOf("@blumfeld/connect")}
blum connect start --bootstrap 127.0.0.1:9092 --set plugin.path=${name}
\`\`\`

Configurations then use it:

\`\`\`properties
${configuration}
\`\`\`
`;
}
