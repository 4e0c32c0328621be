// The project's files, by their paths from its root. The generator runs in target/site-generator.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";

const root = resolve("../..");

/** The path under which the web server offers the site. */
export const base = process.env.SITE_BASE || "/";

export const locate = (file) => resolve(root, file);

export const read = (file) => readFileSync(locate(file), "utf8");

/** All files that Git does not ignore, so that a preview also has the pages that are not committed yet. */
export const files = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
  cwd: root,
  encoding: "utf8",
})
  .split("\0")
  .filter((file) => file !== "" && existsSync(locate(file)))
  .sort();

export const pages = files.filter((file) => file.endsWith(".md") && !file.startsWith("."));

/** Returns a page's path in the site, where a README is the index of its folder. */
export const sitePath = (page) => `/${page.replace(/README\.md$/, "index.md")}`;
