/** Loads the built files of the web console from disk and caches them, gzipped and with ETags, for the API to serve. */

import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { extname, join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import mimeTypes from "mime-types";
import type { PageFile, PageFiles } from "../api/pages/page-files.ts";
import { defaultMediaType } from "../base/media-type.ts";

/**
 * The output folder of `scripts/build-console.ts`. The relative path is the same in the repository and in the package.
 */
const pageFolder = join(import.meta.dirname, "..", "..", "console", "page");

/**
 * Returns a loader that reads the console on the first request, so that startup does not wait for it. While the console
 * is missing, every request retries, because `npm start` builds it while the nodes start.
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
      // Failures are not cached either: the process may only have run out of file descriptors.
      if (files === undefined && reading === attempt) reading = undefined;
    }
  };
}

async function readPage(folder: string): Promise<PageFiles | undefined> {
  try {
    const entries = await readdir(folder, { recursive: true, withFileTypes: true });
    // Files without an extension are the build's own metadata.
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
