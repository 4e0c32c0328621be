// The pages link to source files by relative paths, which GitHub resolves. The site gets a page for each linked file
// or folder instead, so it shows the code of its own version and needs no repository.
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { posix } from "node:path";
import highlighter from "highlight.js";
import { base, files, pages, read, sitePath } from "./project.js";

const linkedSources = new Set();

// Many web servers hide names that begin with a dot, such as .ci.
const sourcePage = (path) => `source/${path}.html`.replaceAll("/.", "/dot-");

const escapeHtml = (text) => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");

/** A plugin for markdown-it that points each relative link at a page of the site. */
export function sourceLinks(markdown) {
  const renderPageLink = markdown.renderer.rules.link_open;
  markdown.renderer.rules.link_open = (tokens, index, options, env, renderer) => {
    const link = tokens[index];
    const relative = link.attrGet("href").match(/^([^:#/][^:#]*)(#.*)?$/);
    if (relative) {
      const [, target, anchor = ""] = relative;
      const path = posix.join(posix.dirname(env.relativePath), target).replace(/\/$/, "");
      const page = [path, posix.join(path, "README.md")].find((candidate) => pages.includes(candidate));
      if (!page) {
        linkedSources.add(path);
        // The attribute "target" keeps VitePress's router from handling the link.
        return `<a href="${base}${sourcePage(path)}" target="_self">`;
      }
      link.attrSet("href", sitePath(page) + anchor);
    }
    return renderPageLink(tokens, index, options, env, renderer);
  };
}

export function writeSourcePages({ outDir }) {
  cpSync("node_modules/highlight.js/styles/github.css", `${outDir}/source/highlight.css`);
  // The loop also visits the files that listFolder adds to the set.
  for (const path of linkedSources) {
    const file = `${outDir}/${sourcePage(path)}`;
    mkdirSync(posix.dirname(file), { recursive: true });
    writeFileSync(
      file,
      `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${posix.basename(path)} | Tidemark</title>
<link rel="stylesheet" href="${base}source/highlight.css">
<body style="margin: 2rem; font: 16px/1.5 system-ui">
<p><a href="${base}">Tidemark</a> / ${path}</p>
<pre>${files.includes(path) ? highlight(path) : listFolder(path)}</pre>`,
    );
  }
}

function highlight(file) {
  const text = read(file);
  if (text.includes("\0")) {
    return "This is a binary file.";
  }
  const language = posix.extname(file).slice(1);
  return highlighter.getLanguage(language) ? highlighter.highlight(text, { language }).value : escapeHtml(text);
}

function listFolder(folder) {
  const contents = files.filter((file) => file.startsWith(`${folder}/`));
  if (contents.length === 0) {
    throw new Error(`A page links to ${folder}, which does not exist. Run '.ci/links .' to find the page.`);
  }
  for (const file of contents) {
    linkedSources.add(file);
  }
  return contents.map((file) => `<a href="${base}${sourcePage(file)}">${posix.relative(folder, file)}</a>`).join("\n");
}
