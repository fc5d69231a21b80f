/** Arranges directories into MinIO's erasure sets, as each one's `.minio.sys/format.json` describes them. */

import { join, resolve } from "node:path";
import { z } from "zod";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { parseJson } from "../../base/json.ts";
import { minioFolder } from "../../server/directory/minio-state.ts";
import { refusal } from "../../server/refusal.ts";
import type { ReportProblem } from "../problems.ts";
import { asUnreadable, readBytes, statOf } from "./files.ts";

/** The directories of the disks that share their keys, in MinIO's order. A missing disk is undefined. */
export type ErasureSet = readonly (string | undefined)[];

/** MinIO keeps its settings as the objects of this bucket. */
export const systemBucket = minioFolder;
/** MinIO ignores other folders, such as `lost+found` and `.deposito`. */
export const bucketName = /^(?!minio$)[a-z\d][\w.:-]{1,61}[a-z\d]$/i;

const maxFormatBytes = 1024 * 1024;
const mirrorAdvice = "Start deposito on another directory, and copy the objects from a running MinIO with mc mirror.";

const formatSchema = z.object({
  version: z.literal("1"),
  format: z.enum(["xl", "xl-single"]),
  id: z.string(),
  xl: z
    .object({ version: z.literal("3"), this: z.string(), sets: z.array(z.array(z.string()).min(1).max(16)) })
    .refine((xl) => xl.sets.flat().filter((id) => id === xl.this).length === 1),
});
type Format = z.infer<typeof formatSchema>;

/** Reports each missing disk. @throws {DepositoError} a refusal, unless the directories are disks of one pool */
export async function findSets(directories: readonly string[], report: ReportProblem): Promise<ErasureSet[]> {
  const found = new Map<string, string>();
  let first: { readonly directory: string; readonly format: Format } | undefined;
  for (const directory of directories) {
    const format = await readFormat(directory);
    if (format === undefined) continue;
    first ??= { directory, format };
    const twin = found.get(format.xl.this);
    const both = `${shellQuote(twin ?? first.directory)} and ${shellQuote(directory)}`;
    if (format.id !== first.format.id)
      throw refusal(`${both} belong to different MinIO deployments. Import each one with a server of its own.`);
    if (JSON.stringify(format.xl.sets) !== JSON.stringify(first.format.xl.sets)) throw severalPools();
    if (twin !== undefined) throw refusal(`${both} hold the same MinIO disk. Name only the one that MinIO used.`);
    found.set(format.xl.this, directory);
  }
  if (first === undefined)
    throw refusal(
      `There is no ${systemBucket}/format.json in ${directories.map(shellQuote).join(", ")}, so MinIO's data cannot ` +
        `be read. If MinIO stored objects there, restore that file. If it never finished its first start, ` +
        `move ${systemBucket} away.`,
    );
  const { sets } = first.format.xl;
  const ids = sets.flat();
  // MinIO itself can read nothing with fewer, so there is nothing that a flag could accept.
  if (sets.some((set) => 2 * set.filter((id) => found.has(id)).length < set.length))
    throw refusal(`This MinIO has ${ids.length} disks, and only ${found.size} of them are here. Name all directories.`);
  for (const [index, id] of ids.entries())
    if (!found.has(id))
      report({
        kind: "missing-disk",
        subject: `disk ${index + 1} of ${ids.length}`,
        reason: `no directory holds MinIO's disk ${id}; name its directory, or let MinIO heal a blank one first`,
      });
  return sets.map((set) => set.map((id) => found.get(id)));
}

export function severalPools(): Error {
  return refusal(`This MinIO has several server pools, which deposito cannot import. ${mirrorAdvice}`);
}

/** Undefined for a blank disk. */
async function readFormat(directory: string): Promise<Format | undefined> {
  const path = join(directory, systemBucket, "format.json");
  const unreadable = (why: string): Error =>
    refusal(
      `${shellQuote(path)} ${why}. Restore it from a backup. If MinIO still starts on these files, start deposito on ` +
        "another directory, and copy the objects with mc mirror.",
    );
  let file: Buffer | undefined;
  try {
    if ((await statOf(join(directory, systemBucket)))?.isSymbolicLink()) throw unreadable("is behind a symbolic link");
    file = await readBytes(path, maxFormatBytes);
  } catch (error) {
    throw unreadable(`cannot be read: ${asUnreadable(error).message}`);
  }
  if (file === undefined) return undefined;
  const json = parseJson(file.toString());
  if (z.object({ format: z.literal("fs") }).safeParse(json).success) throw plainFilesRefusal(directory);
  const format = formatSchema.safeParse(json).data;
  if (format === undefined) throw unreadable("is damaged, or describes a format that deposito does not know");
  return format;
}

function plainFilesRefusal(directory: string): Error {
  const root = resolve(directory);
  // The pattern leaves out .minio.sys. The loop stops at the first failure, and the subshell keeps the reader's folder.
  const copy = `(cd ${shellQuote(root)} && for b in */; do [ "$b" = lost+found/ ] || { deposito mb "\${b%/}" && deposito sync "./$b" "$b"; } || exit; done)`;
  return refusal(
    `${shellQuote(directory)} has MinIO's old fs format, which deposito does not import. Its objects are plain files. ` +
      `Start a server on another directory with \`deposito server ${shellQuote(`${root}-deposito`)}\`, log in with ` +
      `\`deposito login --user ROOT_USER\`, and copy the files with \`${copy}\`. The copy loses the headers and tags ` +
      "in MinIO's fs.json files, the users and the bucket settings.",
  );
}
