// Copies the pages and their images into the folder that VitePress reads.
import { cpSync } from "node:fs";
import { files, locate, pages, sitePath } from "./project.js";

const images = files.filter((file) => /\.(png|gif|svg|jpg)$/.test(file));
for (const file of [...pages, ...images]) {
  cpSync(locate(file), `pages${sitePath(file)}`);
}
