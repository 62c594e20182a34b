// VitePress's settings. Its input is what main.ts has written to .work.
import { readFileSync } from "node:fs";
import { slug } from "github-slugger";

const searchedPages = new Set(JSON.parse(readFileSync(".work/searched.json", "utf8")));

/** Makes Markdown mean what it means on GitHub: Vue gets no tags and no `{{ }}` from a page. */
function plainMarkdown(markdown) {
  const { rules } = markdown.renderer;
  markdown.disable(["html_block", "emoji"], true);
  rules.html_inline = (tokens, at) => {
    const { content } = tokens[at];
    // The anchors of headings are such tokens too.
    return /^(<br>|&ZeroWidthSpace;)$/.test(content) ? content : markdown.utils.escapeHtml(content);
  };
  for (const name of ["text", "code_inline"]) {
    const render = rules[name];
    rules[name] = (...args) => render(...args).replaceAll("{{", "{&#123;");
  }
}

export default {
  title: "Blumfeld",
  description: "Apache Kafka's protocol, formats and platform in TypeScript on Node.",
  srcDir: ".work/pages",
  cacheDir: ".work/cache",
  outDir: "dist",
  head: [["link", { rel: "icon", href: "/mark.svg" }]],
  // dead-links.ts checks the result, with its anchors. This check would also refuse links to 127.0.0.1.
  ignoreDeadLinks: true,
  // Otherwise each page has a copy of the sidebar's data.
  metaChunk: true,
  markdown: {
    // Anchors are GitHub's, so that one link works there and here.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { allowedAttributes: ["id"], leftDelimiter: "{:", rightDelimiter: ":}" },
    config: plainMarkdown,
  },
  themeConfig: {
    logo: "/mark.svg",
    nav: [
      { text: "Everyday tasks", link: "/start/everyday-tasks" },
      { text: "Commands", link: "/reference/cli" },
      { text: "Packages", link: "/reference/packages" },
      { text: "Is all well?", link: "/run/is-all-well" },
    ],
    sidebar: JSON.parse(readFileSync(".work/sidebar.json", "utf8")),
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        // Pages for contributors would hide the manual's own results. The index needs no coloured code.
        _render: (text, env, markdown) =>
          searchedPages.has(env.relativePath) ? markdown.render(text.replace(/^```\w.*/gm, "```"), env) : "",
      },
    },
  },
  vite: { build: { chunkSizeWarningLimit: 4000, reportCompressedSize: false } },
};
