/** A tree of the files and names that WebDAV's programs and servers most often get wrong. */

import { randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { DepositoClient } from "../../../client/index.ts";
import { sha256Of } from "../../support/sha256.ts";

/** The digest of each file by its path. A folder's path ends with `/`, and its value is empty. */
export type Tree = Readonly<Record<string, string>>;

const [composed, decomposed] = ["café à noite".normalize("NFC"), "résumé über".normalize("NFD")];
const folders = ["empty folder", "#1 100% R&D", "#1 100% R&D/deeper", composed, decomposed];
const names = ["a b.txt", "#2", "50%", "%41%20", "R&D <new>", "a+b=c; it's?", `${composed}.txt`, `${decomposed}.txt`];

/** Creates `root` and the tree in it. */
export async function writeTree(root: string): Promise<Tree> {
  for (const folder of ["", ...folders]) await mkdir(join(root, folder));
  for (const path of [...names, ...folders.slice(2).map((folder) => `${folder}/file`)])
    await writeFile(join(root, path), path);
  await writeFile(join(root, "empty"), "");
  await writeFile(join(root, "large"), randomBytes(40 << 20));
  return await readTree(root);
}

export async function readTree(root: string): Promise<Tree> {
  const tree: Record<string, string> = {};
  for (const entry of await readdir(root, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    const name = path.slice(root.length + 1);
    if (entry.isDirectory()) tree[`${name}/`] = "";
    else tree[name] = sha256Of(await readFile(path));
  }
  return tree;
}

/** What the HTTP API has below `prefix`. A program's own cache cannot answer for that. */
export async function storedTree(client: DepositoClient, prefix: string): Promise<Tree> {
  const files = await Array.fromAsync(client.list({ prefix }));
  const below = files.filter(({ name }) => name !== prefix);
  return Object.fromEntries(
    below.map(({ name, sha256 }) => [name.slice(prefix.length), name.endsWith("/") ? "" : sha256]),
  );
}

/** The same tree in a folder of this name. */
export function within(folder: string, tree: Tree): Tree {
  return Object.fromEntries(Object.entries({ "": "", ...tree }).map(([path, digest]) => [`${folder}/${path}`, digest]));
}

/** The name that each program gives the tree after copying it. */
export const newName = "renamed #2 & 100% é";
