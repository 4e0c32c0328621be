import { existsSync } from "node:fs";
import { slug } from "github-slugger";
import { base } from "./project.js";
import { sidebar } from "./sidebar.js";
import { sourceLinks, writeSourcePages } from "./source-links.js";

/** A plugin for markdown-it that hands Mermaid blocks to the theme's component, which draws them. */
function diagrams(markdown) {
  const renderCode = markdown.renderer.rules.fence;
  markdown.renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index];
    if (info === "mermaid") {
      return `<MermaidDiagram source="${encodeURIComponent(content)}" />`;
    }
    return renderCode(tokens, index, ...rest);
  };
}

/** A plugin for markdown-it that lets long names of settings, classes and tests wrap, so that tables fit the page. */
function wrappingNames(markdown) {
  markdown.renderer.rules.code_inline = (tokens, index) => {
    const code = markdown.utils.escapeHtml(tokens[index].content);
    return `<code v-pre>${code.replace(/(?<=[a-z]{3}[._])(?=[a-z])/gi, "<wbr>")}</code>`;
  };
}

const javadoc = existsSync("pages/public/api") ? [{ text: "Javadoc", link: "/api/index.html", target: "_self" }] : [];

export default {
  title: "Tidemark",
  description: "Kafka-style replication as a library for Akka applications",
  base,
  srcDir: "pages",
  // The Javadoc comes with licences in Markdown.
  srcExclude: ["public/**"],
  outDir: "../site",
  metaChunk: true,
  ignoreDeadLinks: "localhostLinks",
  markdown: {
    // Headings get the same anchors as on GitHub, and braces have no special meaning there either.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    // The highlighter has no grammar for HOCON.
    languages: ["ini"],
    languageAlias: { hocon: "ini" },
    config: (markdown) => markdown.use(sourceLinks).use(diagrams).use(wrappingNames),
  },
  // The search index is one large chunk, which a browser loads only for a search.
  vite: { build: { chunkSizeWarningLimit: 4000 } },
  buildEnd: writeSourcePages,
  themeConfig: {
    nav: [
      { text: "Documentation", link: "/docs/" },
      ...javadoc,
      { text: "Changelog", link: "/CHANGELOG" },
      { text: "Contributing", link: "/CONTRIBUTING" },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: "local" },
  },
};
