import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { extname, join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import mimeTypes from "mime-types";
import type { PageFile, PageFiles } from "../api/http/pages/page-files.ts";
import { defaultMediaType } from "../base/media-type.ts";

/** Where `scripts/build-console.ts` puts the page; beside this code, in the repository and in the package. */
const pageFolder = join(import.meta.dirname, "..", "..", "console", "page");

/**
 * The built console, read at the first request and kept, so that a start does not wait for it. While it is missing,
 * each request looks again, because `npm start` builds it while the nodes start.
 */
export function createConsoleLoader(folder = pageFolder): () => Promise<PageFiles | undefined> {
  let reading: Promise<PageFiles | undefined> | undefined;
  return async () => {
    const attempt = (reading ??= readPage(folder));
    let files: PageFiles | undefined;
    try {
      files = await attempt;
      return files;
    } finally {
      // A failure is not kept either: it may have been a lack of descriptors.
      if (files === undefined && reading === attempt) reading = undefined;
    }
  };
}

async function readPage(folder: string): Promise<PageFiles | undefined> {
  try {
    const entries = await readdir(folder, { recursive: true, withFileTypes: true });
    // Files without an ending are the build's own notes.
    const paths = entries
      .filter((entry) => entry.isFile() && extname(entry.name) !== "")
      .map((entry) => join(entry.parentPath, entry.name));
    return new Map(
      await Promise.all(
        paths.map(
          async (path) => [path.slice(folder.length + 1).replaceAll("\\", "/"), await readPageFile(path)] as const,
        ),
      ),
    );
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

async function readPageFile(path: string): Promise<PageFile> {
  const bytes = await readFile(path);
  return {
    contentType: mimeTypes.contentType(extname(path)) || defaultMediaType,
    bytes,
    gzipped: await promisify(gzip)(bytes, { level: 9 }),
    etag: `"${createHash("sha256").update(bytes).digest("base64url").slice(0, 22)}"`,
  };
}
