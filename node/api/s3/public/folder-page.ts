/**
 * Renders one page of an anonymous listing as HTML, for a browser that opens a public folder. Names are text, and the
 * page links only to what the reader may open.
 */

import { escapeUnprintable } from "../../../../client/display/invisible-characters.ts";
import { sizeText } from "../../../../client/display/sizes.ts";
import { mayList, type PublicAccess } from "../../../catalog/folders/public-access.ts";
import { sizeOf } from "../../../catalog/model/seal.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import type { ListPage } from "../../../service/read/list-types.ts";
import { escapeHtml, standalonePage } from "../../pages/plain-page.ts";
import { lastModified } from "../operations/object/list-objects.ts";

export const entriesPerPage = 500;

export interface FolderPage {
  readonly access: PublicAccess;
  /** Relative to the public folder: empty, or ending in `/`. */
  readonly folder: string;
  readonly page: ListPage;
  /** The files of the page that are public. */
  readonly readable: ReadonlySet<FileRecord>;
  readonly isFirst: boolean;
}

/** All links are relative to the folder's URL, so they work under a bucket's own host and behind a proxy. */
export function renderFolderPage({ access, folder, page, readable, isFirst }: FolderPage): string {
  const prefix = access.folder + folder;
  const nameOf = (fullName: string): string => fullName.slice(prefix.length);
  const rows = [
    ...page.prefixes.map((subfolder) => folderRow(nameOf(subfolder))),
    // A file with the folder's own name only marks the folder.
    ...page.records.flatMap((file) =>
      file.name === prefix ? [] : fileRow(nameOf(file.name), file, readable.has(file)),
    ),
  ];
  const pages = [
    ...(isFirst ? [] : ['<a href="./">First page</a>']),
    ...(page.next === undefined
      ? []
      : [`<a rel="next" href="./?after=${encodeURIComponent(nameOf(page.next))}">Next page</a>`]),
  ];
  const body = [
    `<h1>${breadcrumbs(access, folder)}</h1>`,
    rows.length > 0 ? `<table>${head}<tbody>${rows.join("\n")}</tbody></table>` : emptyNote(isFirst),
    pages.length > 0 ? `<nav aria-label="Pages">${pages.join("")}</nav>` : "",
  ];
  const title = escapeUnprintable(`${access.name}/${folder}`);
  return standalonePage(title, `<main class="words folder">${body.join("\n")}</main>`);
}

const head =
  '<thead><tr><th scope="col">Name</th><th scope="col">Size</th><th scope="col">Modified (UTC)</th></tr></thead>';

function emptyNote(isFirst: boolean): string {
  return `<p class="dim">${isFirst ? "This folder is empty." : "There are no more files."}</p>`;
}

function breadcrumbs(access: PublicAccess, folder: string): string {
  const segments = folder.match(/[^/]*\//g) ?? [];
  return [`${access.name}/`, ...segments]
    .map((name, depth) => {
      const levelsUp = segments.length - depth;
      const isLink = levelsUp > 0 && mayList(access, segments.slice(0, depth).join(""));
      return isLink ? `<a href="${"../".repeat(levelsUp)}">${nameHtml(name)}</a>` : nameHtml(name);
    })
    .join("<wbr>");
}

function folderRow(name: string): string {
  const link = `<a href="./${encodeURIComponent(name.slice(0, -1))}/">${nameHtml(name)}</a>`;
  return `<tr><td><b>${link}</b></td><td></td><td></td></tr>`;
}

function fileRow(name: string, file: FileRecord, isReadable: boolean): string {
  const title = isReadable
    ? `<a href="./${encodeURIComponent(name)}">${nameHtml(name)}</a>`
    : `${nameHtml(name)} <span class="dim">(not public)</span>`;
  const modified = lastModified(file).slice(0, "2026-03-01T12:00".length).replace("T", " ");
  return `<tr><td>${title}</td><td>${sizeText(sizeOf(file), "en")}</td><td>${modified}</td></tr>`;
}

function nameHtml(name: string): string {
  return `<bdi>${escapeHtml(escapeUnprintable(name))}</bdi>`;
}
