/** Writes a server's small files with their spares (`spare-files.ts`), and repairs either from the other. Needs the lock. */

import { constants, copyFile, link, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { encodeCheckedJson } from "../../storage/disk/checked-json-file.ts";
import { replaceFile, syncFolder } from "../../storage/system/atomic-file.ts";
import { compareWithSpare, copyPath, type FileCopy, isParsable } from "./spare-files.ts";

/** Replaces the file atomically and durably. Only its owner can read it. */
export async function writeWithSpare(path: string, text: string): Promise<void> {
  await writePrivateFile(path, Buffer.from(text));
  await removeCopies(path);
  // A full disk must not fail the write. The running server tries again, and logs the cause.
  await repairFile(path).catch(() => undefined);
}

/**
 * Makes the file and its spare agree, and writes nothing if they do. Returns the path of the one that was damaged.
 * @throws the system's error
 */
export async function repairFile(path: string): Promise<string | undefined> {
  const found = compareWithSpare(path);
  if (found.type === "unspared") await removeCopies(path);
  if (found.type === "damaged") {
    await keepDamaged(path);
    await writePrivateFile(path, found.spare.bytes);
    const repaired = compareWithSpare(path);
    if (repaired.type === "read") await writeSpare(path, repaired.file);
    return path;
  }
  if (found.type !== "read") return undefined;
  const { file, spare } = found;
  const isSame = typeof spare === "object" && spare.bytes.equals(file.bytes);
  if ((isSame && spare.mtimeMs === file.mtimeMs) || !isParsable(path, file.bytes)) return undefined;
  if (!isSame) await removeCopies(path);
  await writeSpare(path, file);
  return spare === "damaged" ? copyPath(path, "spare") : undefined;
}

/** What looks like damage may have been an edit. */
async function keepDamaged(path: string): Promise<void> {
  const kept = copyPath(path, "damaged");
  await rm(kept, { force: true });
  await link(path, kept).catch(() => copyFile(path, kept, constants.COPYFILE_EXCL));
}

/** A secret that has left its file must stay in no copy. */
export async function removeCopies(path: string): Promise<void> {
  const spare = copyPath(path, "spare");
  for (const copy of [spare, `${spare}.new`]) await rm(copy, { force: true });
  if (path.endsWith(".env")) await rm(copyPath(path, "damaged"), { force: true });
}

/** The temporary file has a fixed name, so that `removeCopies` finds what a crash has left. */
async function writeSpare(path: string, { bytes, mtimeMs }: FileCopy): Promise<void> {
  const spare = copyPath(path, "spare");
  const content = encodeCheckedJson({ bytes: bytes.toString("base64"), mtimeMs });
  await rm(`${spare}.new`, { force: true });
  await writeFile(`${spare}.new`, content, { flag: "wx", mode: 0o600, flush: true });
  await rename(`${spare}.new`, spare);
  await syncFolder(dirname(spare));
}

async function writePrivateFile(path: string, content: Buffer): Promise<void> {
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield content;
  }
  await replaceFile(
    path,
    (consume) => consume(bytes()),
    async () => undefined,
  );
}
