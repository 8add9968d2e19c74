// Renders the users' manual into the files that a manager serves below /docs/. The pages have the same addresses as on
// the site (scripts/lib/site_hook.py). A file is named by its path from the root of the repository.
import { existsSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import Slugger from "github-slugger";
import MarkdownIt from "markdown-it";

const CONTENTS = "docs/README.md";
// web/CMakeLists.txt makes the build depend on the same files.
const MANUAL = /^(docs\/(?!internals\/|reference\/protocol-fields).*\.(md|svg)|(client|packages\/\w+)\/README\.md)$/;

const markdown = new MarkdownIt({ html: true });
const { escapeHtml } = markdown.utils;

interface Group {
  title: string;
  pages: { title: string; file: string }[];
}

const servedAs = (file: string) =>
  (file.startsWith("docs/") ? file : `docs/project/${file}`).replace("README.md", "index.md").replace(/\.md$/, ".html");
/** Relative, so that a proxy may serve the manager below any path. */
const address = (page: string, served: string) => posix.relative(posix.dirname(servedAs(page)), served);
const textOf = (html: string) => markdown.utils.unescapeAll(html.replace(/<[^>]*>/g, ""));

/** The lists of the table of contents, each with its heading. */
function groupsOf(contents: string): Group[] {
  return contents.split(/^#+ /m).map((part) => ({
    title: part.slice(0, part.indexOf("\n")),
    pages: [...part.matchAll(/^- \[(.+?)\]\(([^)#]+)/gm)]
      .map(([, title = "", link = ""]) => ({ title, file: posix.join("docs", link) }))
      .filter(({ file }) => MANUAL.test(file)),
  }));
}

/** `include` is told of each file that the page refers to, and answers whether the help has that file. */
function content(page: string, text: string, include: (file: string) => boolean): string {
  const slugger = new Slugger();
  const fileOf = (link: string) => posix.join(posix.dirname(page), link);
  return (
    markdown
      .render(text)
      .replace(
        /<(h\d)>(.*?)<\/\1>/g,
        (_, tag, title) => `<${tag} id="${slugger.slug(textOf(title))}">${title}</${tag}>`,
      )
      .replace(/<a href="(?!\w+:)([^"#]+)([^"]*)">(.*?)<\/a>/gs, (_, link, anchor, label) => {
        const file = fileOf(link);
        if (include(file)) return `<a href="${address(page, servedAs(file))}${anchor}">${label}</a>`;
        return `${label} <small>(${textOf(label) === file ? "" : `${file} `}in Baton's source)</small>`;
      })
      .replace(/<img src="([^"]*)"([^>]*)>/g, (_, link, rest) =>
        include(fileOf(link)) ? `<img src="${address(page, servedAs(fileOf(link)))}"${rest}>` : "",
      )
      // The content security policy allows no inline style.
      .replace(/(<t[hd]) style="text-align:/g, '$1 class="')
      // What scrolls must be reachable by keyboard.
      .replace(/<(pre|table)>/g, '<$1 tabindex="0">')
      // HTML needs none of these end tags, and the help is part of each program.
      .replace(/<\/(td|th|tr|li)>\n/g, "")
  );
}

function framed(page: string, html: string, groups: Group[], sections: string[]): string {
  const link = (file: string, title: string, anchor = "") =>
    `<a href="${address(page, servedAs(file))}${anchor}"${file === page && !anchor ? ' aria-current="page"' : ""}>${escapeHtml(title)}</a>`;
  const list = (title: string, links: string[]) =>
    links.length > 1 ? `<strong>${escapeHtml(title)}</strong>${links.join("")}` : "";
  const headings = [...html.matchAll(/<h2 id="(.*?)">(.*?)<\/h2>/g)].map(
    ([, id, title = ""]) => `<a href="#${id}">${escapeHtml(textOf(title))}</a>`,
  );
  const group = groups.find(({ pages }) =>
    pages.some(({ file }) => [page, `${posix.dirname(page)}.md`].includes(file)),
  );
  const siblings = group?.pages.map(({ file, title }) => link(file, title)) ?? [];
  return `<!doctype html>
<html lang="${page.endsWith(".de.md") ? "de" : "en"}" data-theme="light">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(textOf(/<h1.*/.exec(html)?.[0] ?? ""))} - Baton</title>
<link rel="icon" href="${address(page, "docs/icon.svg")}">
<link rel="stylesheet" href="${address(page, "docs/help.css")}">
<script src="${address(page, "docs/theme.js")}"></script>
<header>${link(CONTENTS, "Baton manual")}
${sections.map((title) => link(CONTENTS, title, `#${new Slugger().slug(title)}`)).join("")}
<a href="${address(page, ".")}/">Back to the cluster</a></header>
<main>${html}</main>
<nav>${list("On this page", headings)}${list(group?.title ?? "", siblings)}</nav>
`;
}

/** The text of each file, by the path at which it is served. It has what the table of contents leads to. */
export function renderHelp(root: string): Map<string, string> {
  const read = (file: string) => readFileSync(posix.join(root, file), "utf8");
  const [contents = ""] = read(CONTENTS).split(/^## Internals$/m);
  const groups = groupsOf(contents);
  const sections = contents.match(/(?<=^## ).*/gm) ?? [];
  const served = new Map([
    ["docs.txt", read("docs/reference/page.md")], // released pages link to it
    ["docs/help.css", read("web/src/styles/base.css") + read("web/help/help.css")],
    ["docs/theme.js", read("web/help/theme.js")],
    ["docs/icon.svg", read("web/src/icon.svg")],
  ]);
  const files = new Set([CONTENTS]);
  const include = (file: string) => {
    if (MANUAL.test(file) && existsSync(posix.join(root, file))) files.add(file);
    return files.has(file);
  };
  for (const file of files) {
    const text = file === CONTENTS ? contents : read(file);
    const isPage = file.endsWith(".md");
    served.set(servedAs(file), isPage ? framed(file, content(file, text, include), groups, sections) : text);
  }
  return served;
}
