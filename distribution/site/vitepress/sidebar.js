import { posix } from "node:path";
import { pages, read, sitePath } from "./project.js";

/**
 * Derives the sidebar from the headings and tables of docs/README.md, so that GitHub and the site share one table of
 * contents. Fails if a page under docs is not listed there.
 */
export function sidebar() {
  const listed = new Set(["docs/README.md"]);
  const sections = [];
  for (const line of read("docs/README.md").split("\n")) {
    const heading = line.match(/^##+ (.*)/);
    const row = line.match(/^\| \[(.+?)\]\((.+?\.md)\)/);
    if (heading) {
      sections.push({ text: heading[1], collapsed: sections.length > 0, items: [] });
    } else if (row) {
      const page = posix.join("docs", row[2]);
      listed.add(page);
      sections.at(-1).items.push({ text: row[1], link: sitePath(page) });
    }
  }
  const missing = pages.filter((page) => page.startsWith("docs/") && !listed.has(page));
  if (missing.length > 0) {
    throw new Error(`The navigation lacks ${missing.join(", ")}. List each page in docs/README.md.`);
  }

  const readmes = pages.filter((page) => page.endsWith("/README.md") && !listed.has(page));
  const isExample = (page) => page.startsWith("examples/");
  const otherReadmes = readmes.filter((page) => !isExample(page));
  return [...sections, folderSection("Examples", readmes.filter(isExample)), folderSection("Modules", otherReadmes)];
}

function folderSection(text, readmes) {
  return { text, collapsed: true, items: readmes.map((page) => ({ text: posix.dirname(page), link: sitePath(page) })) };
}
